"""How sockets and workflows send their calls."""
