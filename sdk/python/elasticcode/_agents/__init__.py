"""What the adapters for agent frameworks share. It needs only the standard library."""
