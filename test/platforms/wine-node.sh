#!/usr/bin/env bash
# Windows' Node as a program of Linux, in the environment that wine.ts gives. Under Wine 8 Node cannot write to a pipe of Linux, so its output goes
# through files in the current folder.
out=$(mktemp -p . .out-XXXX) err=$(mktemp -p . .err-XXXX)
tail -n +1 -s 0.1 --pid=$$ -f "$out" &
tail -n +1 -s 0.1 --pid=$$ -f "$err" >&2 &
exec wine 'C:\node\node.exe' "$@" </dev/null >"$out" 2>"$err"
