"""The supported part of OpenBao's API."""
