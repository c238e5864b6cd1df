"""What a training loop and its checkpoints need beside the connection to the daemon."""
