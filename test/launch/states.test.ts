/** What a run on hosts is called when peers were killed, are frozen or were given back. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stateOf } from '../../src/cli/hosts/status.ts'
import { HostsWatch } from '../../src/launch/asking/watch.ts'
import { HostRecord } from '../../src/launch/record.ts'
import type { Link } from '../../src/launch/ssh.ts'
import { reasonOfAll } from '../../src/launch/waiting.ts'
import type { PeerStatus } from '../../src/observe/events.ts'
import { describeRun } from '../../src/observe/run-description.ts'
import { summaryOfHosts } from '../../src/observe/whole-run.ts'
import type { HostPeer, HostStatus } from '../../src/ports/hosts.ts'
import { ledgerOf } from '../../src/wire/ledger/merge.ts'
import { beating } from '../support/ledgers.ts'
import { scratchFolder } from '../support/scratch.ts'

function peer(state: HostPeer['state'], steps: number, reason: string | null = null): HostPeer {
  const unknown = { std: null, randomMean: null, constantMean: null, learned: null, improving: null }
  const summary = { source: 'training' as const, mean: steps, episodes: 1, steps, reason, lines: [], ...unknown }
  return { name: 'a', folder: 'a', id: 'a', state, steps, returnMean: null, cause: null, exceptions: [], summary }
}

const hostsOf = (peers: readonly HostPeer[]): HostStatus[] => [{ host: 'a', peers, failure: null, problem: null, ageSeconds: null }]
const described = (peers: HostPeer[]) =>
  describeRun(
    { ledger: ledgerOf('trusted', { a: beating(1) }), heard: ['a'] },
    peers.map(({ cause: _, ...row }) => row),
  )
const [killed, lent] = [peer('failed', 500), { ...peer('stopped', 20, 'stopped'), givenBack: true }]

test('a run has failed if its peers have, apart from those that were given back', () => {
  const ending = (...peers: HostPeer[]) => [stateOf(hostsOf(peers)), summaryOfHosts(peers, described(peers), true, '')!.reason]
  assert.deepEqual(ending(killed, lent), ['failed', 'failed'])
  assert.deepEqual(ending(lent), ['stopped', 'stopped'])
  assert.deepEqual(ending(killed, lent, peer('stopped', 10, 'minutes')), ['stopped', 'minutes'])
  assert.equal(reasonOfAll([killed, lent]), null)
  const launcher = (seen: HostPeer) => ({ summary: lent.summary, launched: [seen] }) as unknown as PeerStatus
  assert.equal(stateOf(hostsOf([killed]), launcher(killed)), 'stopped')
  assert.equal(stateOf(hostsOf([killed]), launcher(peer('running', 1))), 'failed')
})

test("a host's word on a killed or frozen peer counts for more than its last heartbeat", () => {
  for (const state of ['failed', 'frozen'] as const) assert.equal(described([peer(state, 1)]).peers[0]!.state, state)
  assert.equal(stateOf(hostsOf([killed, peer('frozen', 1)])), 'frozen')
  assert.equal(stateOf(hostsOf([peer('running', 1), peer('frozen', 1)])), 'running')
})

test('a launcher warns once each time that a peer freezes, and keeps its steps', async () => {
  const [folder, host, codes] = [scratchFolder(), { name: 'a', peers: 1 }, [] as unknown[]]
  const watch = new HostsWatch((event) => codes.push('code' in event && event.code))
  await watch.open(folder, 'ab'.repeat(32), await HostRecord.load(folder), [host])
  for (const now of [peer('frozen', 40), peer('running', 720), peer('frozen', 40), peer('frozen', 40)])
    await watch.finish(host, { call: async () => ({ peers: [now], unixSeconds: 0 }) } as unknown as Link)
  await watch.settled()
  assert.deepEqual([codes, watch.of(host)!.known.peers[0]!.steps], [['host_frozen', 'host_frozen'], 720])
})

test('while some hosts train, the summary is theirs, and has no command with the paths of a host', () => {
  const stopped = {
    ...lent,
    steps: 900,
    summary: { ...lent.summary!, lines: ['It was stopped. For a verdict: grapevine eval /home/there'] },
  }
  const training = { ...peer('running', 30), summary: { ...peer('running', 30).summary!, lines: ['It trains.'] } }
  assert.deepEqual(summaryOfHosts([stopped, training], described([]), false, '')!.lines, ['It trains.'])
  assert.equal(summaryOfHosts([stopped], described([]), true, '')!.lines[0], 'It was stopped.')
})
