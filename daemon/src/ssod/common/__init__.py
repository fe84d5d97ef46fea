"""What all features use: the executor for blocking calls, the cache, and the feed of changes."""
