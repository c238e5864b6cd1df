/** The dashboard of a simulation. It shows the run's creator and its swarm live, and lets the user pause or end the simulation. */

import { newToken } from '../../observe/dashboard/guard.ts'
import { serveDashboard } from '../../observe/dashboard/server.ts'
import { playPolicy } from '../../platform/node/threads/play-thread.ts'
import { LIVE_PERIOD_MS } from '../../session/limits.ts'
import type { SimulateSettings } from '../../sim/options.ts'
import type { SimulationHooks } from '../../sim/simulate.ts'
import { WatchedSwarm } from '../../sim/watched.ts'
import { systemClock } from '../../util/system-clock.ts'

export interface WatchedSimulation {
  readonly hooks: SimulationHooks
  /** Ends a pause, so that the simulation can stop as requested. */
  resume(): void
  /** Marks the simulation as finished. The dashboard keeps showing its data. */
  end(rounds: number): void
  close(): Promise<void>
}

/**
 * Returns the hooks that feed a simulation's dashboard. `opened` is called with the dashboard's URL and token once the swarm is set up. If
 * the server cannot listen, the hook `held`, which the simulation awaits, throws GrapevineError `http_address`.
 */
export function watchSimulation(
  settings: SimulateSettings,
  address: { readonly host: string; readonly port: number },
  stop: () => void,
  opened: (page: { readonly url: string; readonly token: string; readonly run: string; readonly peer: string }) => void,
): WatchedSimulation {
  let swarm: WatchedSwarm | null = null
  let opening: Promise<{ close(): Promise<void> }> | null = null
  const { peer: _, ...shown } = settings
  return {
    hooks: {
      onSwarm(nodes) {
        const watched = new WatchedSwarm(nodes, settings.peer, {
          now: () => systemClock.now(),
          settings: shown,
          play: (learner, replica, show, failed) => playPolicy(learner, replica, { show, failed }),
          stop,
        })
        swarm = watched
        const token = newToken()
        opening = serveDashboard(watched, address, token).then((page) => {
          const { run, peer } = watched.status()
          opened({ url: page.url, token, run, peer })
          return page
        })
      },
      onEvent: (event) => swarm?.take(event),
      onFault: (record) => swarm?.fault(record),
      onRound: (_round, curves) => swarm?.round(curves, LIVE_PERIOD_MS),
      async held() {
        await opening
        await swarm?.held
      },
    },
    resume: () => swarm?.resume(),
    end: (rounds) => swarm?.end(rounds),
    close: async () => (await opening?.catch(() => null))?.close(),
  }
}
