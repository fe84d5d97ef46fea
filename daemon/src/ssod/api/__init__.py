"""HTTP: the listeners for clients and servers, and the client for requests to the other servers."""
