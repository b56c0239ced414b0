"""The parts of a Result: its items, members, progress and notebook display."""
