"""Tasks in Python as Grapevine steps them. Each module opens with what it promises; `bridge.py` beside this package speaks with the other side."""
