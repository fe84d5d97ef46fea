"""Signs the rows that decide access when a server writes them, and checks them when it reads them."""
