"""The life of a worker: how its process begins, its instances, and their random generators."""
