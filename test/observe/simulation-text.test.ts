import assert from 'node:assert/strict'
import { test } from 'node:test'
import { simulationLine, simulationTable } from '../../src/observe/terminal/simulation-text.ts'

const LEARNT = {
  virtualSeconds: [0, 60, 120],
  consensusDistance: [0, 0.02, 0.0104],
  returnMean: [null, 20, 31.5],
  bytes: [0, 500, 1_500_000],
  steps: [0, 1_000, 2_000],
}
const SUMMARY = { nodes: 2, rounds: 2, seed: 7, meanDrift: null, returns: [30, 33], digest: 'abcd' }

test('the table of a simulation leaves out what there was not', () => {
  assert.deepEqual(simulationTable(SUMMARY, LEARNT, 4_000), [
    'swarm        2 peers, 2 rounds, seed 7',
    'time         2 min 0 s of virtual time in 4.0 s',
    'steps        2,000 in all',
    'mean return  31.5 (peers 30.0 to 33.0)',
    'weights      differ between peers by 0 at the start, and by 0.01 at the end',
    'sent         1.50M bytes',
    'digest       abcd',
  ])
})

test('attackers have a line of what the others made of them', () => {
  const attackers = { kind: 'nan', count: 2, refused: 48, mutedBy: 7 }
  const [, line] = simulationTable({ ...SUMMARY, nodes: 10 }, LEARNT, 4_000, attackers)
  assert.equal(line, 'attackers    2 (nan): 48 messages refused, muted by 7 of 8 honest peers')
})

test('a swarm that begins equal and does not learn is told what it lacks', () => {
  const curves = { ...LEARNT, consensusDistance: [0, 0, 0], returnMean: [null, null, null], steps: [0, 0, 0] }
  const table = simulationTable({ ...SUMMARY, returns: [null, null] }, curves, 4_000)
  assert.equal(table[2], 'weights      identical, because no peer learns and all began equal; see --init independent')
  assert.equal(table.length, 5)
})

test('progress has a bar on a terminal, as wide as it is, and none elsewhere', () => {
  const progress = { round: 1, rounds: 2, curves: LEARNT, elapsedMs: 3_000, columns: 40 }
  assert.equal(simulationLine({ ...progress, bar: false }), 'round 1 of 2  return 31.5  weights 0.01 apart  3.0 s left')
  assert.equal(simulationLine({ ...progress, bar: true }), '██████████░░░░░░░░░░  round 1 of 2  ret')
})
