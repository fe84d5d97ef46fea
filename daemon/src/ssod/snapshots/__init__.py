"""Makes snapshots of the environment, copies them to their places, and opens them."""
