"""Gives a rule that holds an environment the instance that it plays."""
