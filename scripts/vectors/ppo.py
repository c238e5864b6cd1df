"""
Known answers for PPO's loss, from PyTorch: `python scripts/vectors/ppo.py > test/vectors/ppo.json` (needs torch; tests do not).
An action is one of four choices, some of them masked, and three numbers. Everything is computed in float64 from inputs that float32 holds.
"""

import json

import torch
from torch.distributions import Categorical, Normal

ROWS, CLASSES, WIDTH = 37, 4, 3
CLIP_RANGE, VALUE_CLIP_RANGE, VALUE_COEFFICIENT, ENTROPY_COEFFICIENT = 0.2, 0.3, 0.5, 0.1


def drawn(*shape: int, scale: float = 1.0) -> torch.Tensor:
    return (scale * torch.randn(*shape)).double()


def rounded(values: torch.Tensor) -> torch.Tensor:
    return values.detach().float().double()


torch.manual_seed(1)
outputs = {"logits": drawn(ROWS, CLASSES), "mean": drawn(ROWS, WIDTH), "logStd": drawn(WIDTH, scale=0.5), "value": drawn(ROWS)}
logits, mean, log_std, value = (output.requires_grad_() for output in outputs.values())
masks = torch.rand(ROWS, CLASSES) < 0.7
masks[:, 1] = True
choosing, gaussian = Categorical(logits=logits.masked_fill(~masks, -torch.inf)), Normal(mean, log_std.exp())
choices, numbers = choosing.sample(), rounded(gaussian.sample())
log_probs = choosing.log_prob(choices) + gaussian.log_prob(numbers).sum(1)
entropy = (choosing.entropy() + gaussian.entropy().sum(1)).mean()

old_log_probs, old_values = rounded(log_probs + drawn(ROWS, scale=0.3)), rounded(value + drawn(ROWS, scale=0.5))
advantages, returns = drawn(ROWS, scale=3), drawn(ROWS)
standardised = (advantages - advantages.mean()) / (advantages.std() + 1e-8)
ratio = (log_probs - old_log_probs).exp()
policy_loss = torch.max(-standardised * ratio, -standardised * ratio.clamp(1 - CLIP_RANGE, 1 + CLIP_RANGE)).mean()
clipped_value = old_values + (value - old_values).clamp(-VALUE_CLIP_RANGE, VALUE_CLIP_RANGE)
value_loss = torch.max((value - returns) ** 2, (clipped_value - returns) ** 2).mean()
loss = policy_loss + VALUE_COEFFICIENT * value_loss - ENTROPY_COEFFICIENT * entropy
loss.backward()
kl, clip_fraction = (ratio - 1 - ratio.log()).mean(), ((ratio - 1).abs() > CLIP_RANGE).double().mean()

vectors = {
    **outputs,
    **{f"{name}Gradient": output.grad for name, output in outputs.items()},
    "masks": masks,
    "actions": torch.cat([choices[:, None], numbers], 1),
    "oldLogProbs": old_log_probs,
    "oldValues": old_values,
    "advantages": advantages,
    "returns": returns,
    "standardised": standardised,
    "logProbs": log_probs,
    "terms": torch.stack([loss, policy_loss, value_loss, entropy, kl, clip_fraction]),
}
print(json.dumps({name: [float(f"{x:.9g}") for x in values.double().flatten().tolist()] for name, values in vectors.items()}))
