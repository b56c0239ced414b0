"""The rules that only editions 1 and 2 have. See docs/reference/editions.md."""
