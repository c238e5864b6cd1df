"""A Griffe extension that formats the docstrings' lines `name: meaning` as a list, and their `>>>` examples as code."""

import re
from typing import Any

import griffe


class Parameters(griffe.Extension):
    def on_instance(self, *, obj: griffe.Object, **_: Any) -> None:
        if obj.docstring is None:
            return
        listed = re.sub(r"^(\*{0,2}[a-z_]+(?:, [a-z_]+)*): ", r"\n- `\1`: ", obj.docstring.value, flags=re.MULTILINE)
        obj.docstring.value = re.sub(r"^>>> .*(?:\n.+)*", "```pycon\n\\g<0>\n```", listed, flags=re.MULTILINE)
