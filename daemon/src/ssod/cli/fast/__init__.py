"""Commands that must start quickly, because a cluster or a monitor waits for them."""
