import assert from 'node:assert/strict'
import { test } from 'node:test'
import { idleCoresText } from '../../src/cli/idle-cores.ts'
import type { MachineUse } from '../../src/ports/machine.ts'
import { resolveSettings } from '../../src/settings/settings.ts'

const MACHINE: MachineUse = { cores: 7, workers: 1, environments: 8, widening: 1, threads: 1, reason: 'updates', step: null, summary: '' }

function suggested(machine: Partial<MachineUse>, flags = {}, rounds: { rounds?: null } = { rounds: null }) {
  const settings = resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 })
  return idleCoresText({ machine: { ...MACHINE, ...machine }, ...rounds }, settings)
}

test('start suggests one peer for each core where updates leave most of them idle', () => {
  assert.equal(suggested({}), 'updates use 1 of 7 cores; a run of many minutes may be faster with 7 peers here: add --hosts localhost:6')
  assert.match(suggested({ cores: 63 })!, /--hosts localhost:15$/)
})

test('not where the cores are busy, the run has no rounds, or the user has decided', () => {
  for (const machine of [{ threads: 4 }, { cores: 1 }, { reason: 'cores' }, { reason: 'pace' }] as const)
    assert.equal(suggested(machine), undefined)
  assert.equal(suggested({}, {}, {}), undefined)
  for (const flags of [{ hosts: 'localhost:2' }, { cores: 7 }, { deterministic: true }]) assert.equal(suggested({}, flags), undefined)
})
