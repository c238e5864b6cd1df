/**
 * Builds the fields that the manifest of every new run has, whether a built-in learner or a custom training loop trains it. Some depend on
 * how the peers will cooperate (a group, averaging and so on), so that is chosen here too.
 */

import { isPlainAveraging } from '../../average/outer.ts'
import { againstChanges, allowsGroups, allowsSwitch, chooseCooperation, takesPresetShrink } from '../../cooperation/choose.ts'
import type { Cooperation, Facts } from '../../cooperation/types.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import type { NewProgramRun, NewRun } from '../../settings/new-run.ts'
import { PROTOCOL_VERSION } from '../../wire/protocol.ts'
import { resolveAveraging } from '../gossip/snapshots/strategies/registry.ts'

export function agreedBy(
  newRun: NewRun | NewProgramRun,
  model: Parameters<typeof resolveAveraging>[1],
  facts: Facts,
  random: Random,
  self: PeerId,
) {
  const { strategy, partner, stretch } = resolveAveraging(newRun, model, self)
  // Averaging settings that the user changed affect how the peers cooperate, but a `--partner` that equals the default is not a change.
  // That is checked here because the default depends on the model's size, which the settings do not know.
  const isUnchanged =
    String(newRun.cooperation.changed) === 'partner' &&
    partner === resolveAveraging({ ...newRun, strategy: 'auto', partner: null }, model, self).partner
  const request = isUnchanged ? { ...newRun.cooperation, changed: [] } : newRun.cooperation
  // `facts.changes` is set if the algorithm can gossip weight changes. `givesUp` names the user's settings that rule that out.
  const givesUp = facts.changes && strategy !== 'none' ? againstChanges(request, strategy, partner) : undefined
  const changes = givesUp?.length === 0 ? facts.changes : undefined
  // Set if gossip was asked for, but the run's strategy does not broadcast. If `auto` chose that strategy, the model is too large.
  const direct = request.gossip && !changes && strategy !== 'broadcast' && { direct: { strategy, isTooLarge: newRun.strategy === 'auto' } }
  const cooperation: Cooperation = { ...chooseCooperation(request, facts), ...direct, ...(givesUp && !changes && { givesUp }) }
  // `shrink` lets each peer's rollouts and batches get smaller as the swarm grows; 1 keeps their size.
  const shrink = newRun.shrink ?? (!changes && takesPresetShrink(request) ? newRun.presetShrink : undefined) ?? 1
  const agreed = {
    protocol: PROTOCOL_VERSION,
    name: newRun.name,
    averaging: {
      rule: changes ? ('changes' as const) : ('snapshots' as const),
      group: allowsGroups(request, cooperation),
      ...(changes?.shortens && { shortens: true as const }),
      ...(allowsSwitch(request) && shrink > 1 && strategy !== 'none' && { switches: true as const }),
      strategy,
      period: newRun.period,
      codec: newRun.codec,
      partner,
      robust: newRun.robust,
      ...(newRun.periodTarget === null ? {} : { periodTarget: newRun.periodTarget }),
      ...(newRun.rate === null ? {} : { rate: newRun.rate }),
      ...(shrink === 1 ? {} : { shrink }),
      // Above `stretch` peers, averaging rounds get longer.
      ...(stretch === undefined ? {} : { stretch }),
      ...(newRun.moments === undefined ? {} : { moments: newRun.moments }),
      ...(isPlainAveraging(newRun.outer) ? {} : { outer: newRun.outer }),
    },
    seed: newRun.seed,
    nonce: nonce(random),
  }
  return { agreed, cooperation }
}

/** 16 random bytes in hex. */
function nonce(random: Random): string {
  return Array.from({ length: 4 }, () => random.uint32().toString(16).padStart(8, '0')).join('')
}
