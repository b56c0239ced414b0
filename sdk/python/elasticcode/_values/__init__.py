"""Values and their formats: durations, tags, files, arrays and tables."""
