"""The parts of test_changes.py."""
