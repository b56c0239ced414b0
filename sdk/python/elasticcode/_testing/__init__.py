"""The implementation of elasticcode.testing."""
