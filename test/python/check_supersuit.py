"""SuperSuit, which CI lacks. With it installed: PYTHONPATH=src/python python3 -m unittest discover -s test/python -p check_supersuit.py"""

import supersuit
import test_drivers


class Real(test_drivers.SuperSuit):
    package = supersuit
