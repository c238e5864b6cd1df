/** A peer as the dashboard sees it: how it stands, what it may be asked for. Secrets stay behind. */
import { consensusLevels } from '../average/period.ts'
import { sourceOf } from '../envs/source.ts'
import type { Observed } from '../observe/dashboard/source.ts'
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import type { PeerPorts } from '../peer/run/run.ts'
import { PLAY_REPLICA_MS } from '../platform/node/limits.ts'
import { playPolicy } from '../platform/node/threads/play-thread.ts'
import { boardOf } from '../policies/board.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { Replica } from '../ports/replica.ts'
import { joinFlags } from '../settings/machines/commands.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { isLoopback } from '../util/addresses/address.ts'
import { invitation } from './control/inviting.ts'
import { banPeer, type Doorkeeper } from './control/keeping-out.ts'

/** Settings of such names never leave the process. */
const SECRET = /key|secret|token/i

/** Why a peer that was banned from the page is. */
const BANNED_HERE = 'banned from the dashboard'

/** What the daemon around the peer adds. */
export interface Surroundings {
  status(): PeerStatus
  on(listener: (event: PeerEvent) => void): () => void
  stop(): void
  checkpoint(): Promise<void>
  /** Those of its learner; null: a training loop trains the run. */
  readonly learner: LearnerSettings | null
}

export function observedPeer(door: Doorkeeper, ports: PeerPorts, settings: PeerSettings, around: Surroundings): Observed {
  const { peer } = door
  const { learner, manifest } = peer.run
  return {
    status: () => around.status(),
    statistics: () => learner.progress().statistics,
    learnerCpuMs: () => learner.progress().cpuMs,
    facts: {
      ...{ manifest, settings: shownSettings(settings) },
      ...(manifest.algorithm && { consensus: consensusLevels(manifest.algorithm.id) }),
    },
    invitation: () => {
      const addresses = ports.network.addresses()
      // Never with the run's secret or the key of a private swarm: everyone who sees the page would have them.
      const word = addresses.length === 0 ? null : invitation(door, false, null)
      if (word === null) return null
      // Programs join from within, and this is how the one in Python writes it.
      const line = manifest.program ? `join="${word}"` : ['grapevine join', word, ...joinFlags(settings, manifest.environment.id)].join(' ')
      return { line, word, beyondThisMachine: !addresses.every(isLoopback) }
    },
    links: null,
    on: (listener) => around.on(listener),
    commands: {
      pause: () => peer.pause(),
      resume: () => peer.resume(),
      stop: () => around.stop(),
      checkpoint: () => around.checkpoint(),
      ban: async (id) => void (await banPeer(door, { peer: id, why: BANNED_HERE, seconds: null })),
    },
    ...playing(around.learner, () => peer.recentSnapshot(PLAY_REPLICA_MS)),
  }
}

function playing(learner: LearnerSettings | null, replica: () => Promise<Replica>): Pick<Observed, 'watch' | 'board'> {
  if (learner === null || sourceOf(learner.environment.id).kind === 'program') return { watch: null }
  return { watch: (show, failed) => playPolicy(learner, replica, { show, failed }), board: boardOf(learner, replica) }
}

/** This peer's own settings, without secrets. */
export function shownSettings({ run: _, program: __, typed: ___, ...local }: PeerSettings): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(local).filter(([name]) => !SECRET.test(name)))
}
