"""The transactions of actors, and the replay of durable functions."""
