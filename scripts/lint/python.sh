#!/usr/bin/env bash
# Checks the Python files that python-exempt.txt does not list: all with ruff, those under src with mypy. Both are in test/python/requirements.txt.
# The list holds the files that are older than these checks, and never grows. They have no annotations, so calls into them are allowed.
set -euo pipefail
cd "$(dirname "$0")/../.."

mapfile -t files < <(find src scripts test -name node_modules -prune -o -name '*.py' -print | grep -vxFf scripts/lint/python-exempt.txt | sort)
mapfile -t sources < <(printf '%s\n' "${files[@]}" | grep '^src/')
python3 -m ruff check --no-cache --line-length 140 "${files[@]}"
python3 -m mypy --strict --follow-imports=silent --untyped-calls-exclude grapevine --untyped-calls-exclude grapevine_bridge \
  --cache-dir "${MYPY_CACHE_DIR:-node_modules/.cache/mypy}" "${sources[@]}"
