"""Keeps instances that do not train away from the logs and videos of those that do."""
