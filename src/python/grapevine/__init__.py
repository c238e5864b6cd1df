"""Grapevine: trains a policy for your environment, on one machine or many.

>>> policy = grapevine.train(MyEnv, steps=200_000)

Or your own training loop as a peer of a swarm:

>>> with grapevine.Swarm(model) as swarm:                 # creates a run; swarm.invitation lets others join it
...     for batch in batches:
...         train(batch)
...         swarm.updated(steps=len(batch))
"""

from ._checkpoint import load_parameters
from ._loop.launched import rank
from ._optimizer import follow
from ._swarm import Refused, SharedMoments, Swarm
from ._training.compare import compare
from ._training.demonstrations import Demonstrations
from ._training.errors import TrainingError
from ._training.evaluate import EvaluationRow, EvaluationTable, evaluate
from ._training.rankings import Comparison
from ._training.record import record
from ._training.statistics import Evaluation, Statistics, Summary
from ._training.train import train
from .policy import Policy, load_policy

__all__ = ["Comparison", "Demonstrations", "Evaluation", "EvaluationRow", "EvaluationTable", "Policy", "Refused", "SharedMoments", "Statistics", "Summary", "Swarm", "TrainingError", "compare", "evaluate", "follow", "load_parameters", "load_policy", "rank", "record", "train"]
