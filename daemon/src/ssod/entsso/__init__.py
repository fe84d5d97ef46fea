"""Reads the content of files of Microsoft's Enterprise Single Sign-On, and translates it. It opens no file and sends no request."""
