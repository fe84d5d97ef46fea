"""`ssoctl original`, which imports from Enterprise Single Sign-On."""
