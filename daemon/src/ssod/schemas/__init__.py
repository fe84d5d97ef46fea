"""The answers of ssod's API. The routes return these structs, and `ssoctl` reads the answers with them."""
