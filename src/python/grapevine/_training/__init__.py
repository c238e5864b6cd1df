"""`grapevine.train`, and what its policy needs the daemon for."""
