"""The parts of the OpenAI Agents adapter."""
