"""The exception of a training loop that cannot take part."""


class Refused(RuntimeError):
    """The daemon cannot take part. The message says why, with advice in the keywords of `Swarm`."""
