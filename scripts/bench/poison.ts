/**
 * What two attackers cost a simulated swarm: the honest peers' final training return, and the rounds until all of them had muted both attackers.
 *
 *   npm run bench -- poison --sides clean,nan,alie --vary robust=clip,none
 */
import { planHere } from '../../src/cli/compare/task.ts'
import { ATTACK_KINDS } from '../../src/sim/hostile/kinds.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { cellOf, type SwarmRun } from './measures/simulated.ts'
import { mean } from './runner/statistics.ts'
import type { Study } from './runner/study.ts'

export const study: Study<SwarmRun> = {
  setup: {
    algo: 'a2c',
    env: 'CartPole-v1',
    whole: true,
    flags: { rounds: '150', strategy: 'broadcast', mode: 'lockstep', robust: 'clip' },
  },
  sides: { clean: {}, ...Object.fromEntries(ATTACK_KINDS.map((kind) => [kind, { flags: { hostile: `2:${kind}` } }])) },
  peers: [10],
  seeds: { first: 1, count: 5 },
  figure: { name: 'finalReturn', better: 'higher' },
  async measure(run) {
    const attackers = Number.parseInt(run.flags.hostile ?? '0', 10)
    const honest = run.peers - attackers
    let [round, muted, mutedAfter] = [0, 0, attackers === 0 ? Number.NaN : Infinity]
    const { summary } = await runSimulation((await planHere(cellOf(run))).settings, {
      onRound: (number) => {
        round = number + 1
      },
      onEvent: (event) => {
        if (event.node < honest && event.event === 'warning' && event.code === 'muted' && ++muted === honest * attackers) mutedAfter = round
      },
    })
    return { figures: { finalReturn: mean(summary.returns.slice(0, honest).map((value) => value ?? 0)), mutedAfter } }
  },
}
