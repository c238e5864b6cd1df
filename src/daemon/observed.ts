/** Presents a peer to the dashboard: its status and its commands. Secrets are left out. */

import { consensusLevels } from '../average/period.ts'
import { refusal } from '../envs/host/grants.ts'
import { withSeals } from '../envs/identity/privacy/arguments.ts'
import { sourceOf } from '../envs/identity/source.ts'
import { limitsOf } from '../learn/instance-limits.ts'
import type { Observed } from '../observe/dashboard/source.ts'
import { exchangesOf } from '../peer/gossip/exchange-graph.ts'
import { learnerSettings } from '../peer/run/run.ts'
import { PLAY_REPLICA_MS } from '../platform/node/limits.ts'
import { playPolicy } from '../platform/node/threads/play-thread.ts'
import { boardOf } from '../policies/board.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { Replica } from '../ports/replica.ts'
import { hasEvalEnv } from '../settings/eval-env.ts'
import { joinFlags } from '../settings/machines/commands.ts'
import { isLoopback } from '../util/addresses/address.ts'
import { GrapevineError } from '../util/errors.ts'
import { invitation } from './control/inviting.ts'
import { banPeer } from './control/keeping-out.ts'
import { shownSettings } from './private-values.ts'
import type { Running } from './running.ts'

/** The reason recorded for a ban from the dashboard. */
const DASHBOARD_BAN_REASON = 'banned from the dashboard'

export function observedPeer(running: Running): Observed {
  const { peer, ports, keeper, settings, status, on, end } = running
  const { learner, manifest, joined } = peer.run
  const played = manifest.program ? null : learnerSettings(manifest, settings, ports.network.id, joined)
  return {
    status,
    statistics: () => peer.statistics(),
    learnerCpuMs: () => learner.progress().cpuMs,
    facts: {
      ...{ manifest: withSeals(manifest, manifest.nonce), settings: shownSettings(settings, manifest.environment) },
      ...(manifest.algorithm && { consensus: consensusLevels(manifest.algorithm.id) }),
    },
    invitation: () => {
      const addresses = ports.network.addresses()
      // Never include the run's secret or a private swarm's key, because everyone who sees the page would get them.
      const word = addresses.length === 0 ? null : invitation(running, false, null)
      if (word === null) return null
      // A custom training loop joins from its own code, so show the Python keyword argument instead of a command.
      // The line is for guests, who do not get the file of private arguments.
      const ofGuest = { ...settings, privateArguments: { names: settings.privateArguments?.names ?? [] } }
      const line = manifest.program ? `join="${word}"` : ['grapevine join', word, ...joinFlags(ofGuest, manifest.environment.id)].join(' ')
      return { line, word, beyondThisMachine: !addresses.every(isLoopback) }
    },
    links: null,
    exchanges: (now) => exchangesOf(now, manifest.averaging.partner),
    on,
    commands: {
      pause: () => peer.training.pause(),
      resume: () => peer.training.resume(),
      stop: () => end('asked to stop', false),
      async checkpoint() {
        const failure = await keeper.checkpoint()
        if (failure !== null) throw new GrapevineError('checkpoint_failed', 'local', `The checkpoint was not saved. ${failure}`)
      },
      ban: async (id) => void (await banPeer(running, { peer: id, why: DASHBOARD_BAN_REASON, seconds: null })),
    },
    ...playing(running, played, () => peer.recentSnapshot(PLAY_REPLICA_MS)),
  }
}

function playing(
  { settings, files }: Running,
  learner: LearnerSettings | null,
  replica: () => Promise<Replica>,
): Pick<Observed, 'watch' | 'board'> {
  if (learner === null || sourceOf(learner.environment.id).kind === 'program') return { watch: null }
  const watch: Observed['watch'] = (show, failed) => {
    const refused = refusal(
      'playing',
      { ...limitsOf(learner), sharedFile: files.emptied },
      Boolean(settings.evalEvery) && !hasEvalEnv(settings),
    )
    if (refused === null) return playPolicy(learner, replica, { show, failed })
    queueMicrotask(() => failed(`The policy is not played here, because ${refused}.`))
    return () => undefined
  }
  return { watch, board: boardOf(learner, replica) }
}
