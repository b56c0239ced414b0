"""The parts of a Result: its outcome, items, members, progress and notebook display."""
