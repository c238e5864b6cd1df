"""`python -m grapevine ...`: the command line of the daemon, `grapevine ...` where the package's scripts are in the PATH."""

import os
import subprocess
import sys

from ._daemon import command, environment


def main() -> None:
    line = [*command(), *sys.argv[1:]]
    # The variable may name this very command, which would then start itself without end.
    os.environ.pop("GRAPEVINE", None)
    if os.name != "nt":
        os.execvpe(line[0], line, environment())
    # Windows cannot put another program in a process's place; Ctrl-C reaches both.
    daemon = subprocess.Popen(line, env=environment())
    while True:
        try:
            sys.exit(daemon.wait())
        except KeyboardInterrupt:
            continue


if __name__ == "__main__":
    main()
