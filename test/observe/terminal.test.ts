import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerEvent } from '../../src/observe/events.ts'
import { addressLines } from '../../src/observe/terminal/addresses-text.ts'
import { eventLine, greeting, liveLine, plainLine, solvedLine } from '../../src/observe/terminal/terminal.ts'

const ID = '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'
const HERE = `/ip4/127.0.0.1/tcp/4001/p2p/${ID}`
const THERE = `/ip4/192.168.1.5/tcp/4001/p2p/${ID}`

const stats: Extract<PeerEvent, { event: 'stats' }> = {
  event: 'stats',
  steps: 143_000,
  updates: 3575,
  stepsPerSecond: 35_214,
  returnMean: 476.24,
  episodes: 1200,
  peers: 2,
  consensusDistance: 0.0031,
  bytesIn: 1,
  bytesOut: 2,
}

const facts = {
  joinFlags: [],
  dashboard: null,
  version: '0.1.0',
  environment: 'CartPole-v1',
  algorithm: 'a2c',
  engine: 'tfjs wasm',
  dataDir: '/home/u/.grapevine/default',
  program: 'npm run grapevine --',
  command: 'start' as const,
  steps: 0,
}

test('the greeting on loopback says how others could reach it and ends with the line to paste', () => {
  assert.deepEqual(greeting({ ...facts, addresses: [HERE] }), [
    'Grapevine 0.1.0: training CartPole-v1 with a2c',
    '  data folder  /home/u/.grapevine/default',
    '  open to      this machine only; for others: start --lan',
    'Paste this to join:',
    `  npm run grapevine -- join ${HERE}`,
  ])
})

test('a peer that listens on every interface says so, whatever it announces, and where a joiner finds its files', () => {
  const lines = greeting({ ...facts, addresses: [HERE], isExposed: true, joinFlags: ['--env', './my.py'] })
  assert.equal(
    lines[2],
    '  open to      other machines that reach the addresses of --listen, and have their own copy of each file in the command below',
  )
})

test('the dashboard’s token is shown on a terminal only', () => {
  const lines = (token: string | null) => greeting({ ...facts, addresses: [HERE], dashboard: { url: 'http://127.0.0.1:8080/', token } })
  assert.equal(lines('abc')[3], '  dashboard    http://127.0.0.1:8080/ (token abc)')
  assert.ok(lines(null)[3]!.endsWith('(token in /home/u/.grapevine/default/http-token)'))
  const onWindows = greeting({ ...facts, addresses: [HERE], dataDir: 'C:\\run', dashboard: { url: 'http://127.0.0.1:8080/', token: null } })
  assert.ok(onWindows[3]!.endsWith('(token in C:\\run\\http-token)'))
})

test('the greeting says how many edges a graph has', () => {
  assert.equal(
    greeting({ ...facts, addresses: [HERE], averaging: 'snapshots', graph: '4 peers and 4 edges' })[1],
    '  averaging    snapshots, over a graph of 4 peers and 4 edges',
  )
})

test('the line to paste names the address that reaches furthest', () => {
  const lines = greeting({ ...facts, command: 'join', addresses: [HERE, THERE] })
  assert.equal(lines[0], 'Grapevine 0.1.0: joined a run that trains CartPole-v1 with a2c')
  assert.equal(lines.at(-1), `  npm run grapevine -- join ${THERE}`)
  assert.ok(lines.includes(`  open to      other machines that reach ${THERE}`))
})

test('the line to paste names an IPv4 address where there is one: not every network has IPv6', () => {
  const six = '/ip6/2001:db8::5/tcp/4001/p2p/12D3KooWX'
  assert.equal(greeting({ ...facts, addresses: [six, THERE, HERE] }).at(-1), `  npm run grapevine -- join ${THERE}`)
  assert.equal(greeting({ ...facts, addresses: [HERE, six] }).at(-1), `  npm run grapevine -- join ${six}`)
})

test('the line to paste has what a joiner of this run must add', () => {
  const lines = greeting({ ...facts, addresses: [HERE], joinFlags: ['--env', './my-env.ts'] })
  assert.equal(lines.at(-1), `  npm run grapevine -- join ${HERE} --env ./my-env.ts`)
})

test('the live line fits its terminal', () => {
  assert.equal(liveLine(stats, '▁▄█', 80), '143k steps  35.2k/s  return 476.2 ▁▄█  2 other peers')
  assert.equal(liveLine({ ...stats, returnMean: null, stepsPerSecond: null, peers: 1 }, '', 80), '143k steps  return -  1 other peer')
  assert.equal(liveLine(stats, '▁▄█', 20).length, 20)
})

test('the plain line has whole numbers', () => {
  assert.equal(plainLine(stats), '143,000 steps (35,214/s), 1,200 episodes, mean return 476.2, 2 other peers')
  assert.equal(plainLine({ ...stats, stepsPerSecond: null, peers: 0 }), '143,000 steps, 1,200 episodes, mean return 476.2, 0 other peers')
})

test('solved', () => {
  const solved = { event: 'solved', steps: 143_000, seconds: 4.13, returnMean: 476.2 } as const
  assert.equal(
    solvedLine(solved, 'CartPole-v1', 'continuing, Ctrl-C stops'),
    'solved CartPole-v1: mean return 476.2 over 100 episodes after 143,000 steps in 4.1 s; continuing, Ctrl-C stops',
  )
  assert.match(solvedLine(solved, 'CartPole-v1', ''), /in 4\.1 s$/)
})

test('events a person wants to know of', () => {
  const lines = (
    [
      { event: 'joined', run: 'r', from: ID, version: 1500, digest: 'd' },
      { event: 'served', peer: ID, version: 1, digest: 'd' },
      { event: 'peer', id: ID, state: 'alive' },
      { event: 'peer', id: ID, state: 'silent' },
      { event: 'peer', id: ID, state: 'left' },
      { event: 'peer', id: ID, state: 'connecting' },
      { event: 'warning', code: 'x', message: 'a\u001b[2Jb' },
      { event: 'stopped', reason: 'interrupted', steps: 12_000 },
      { event: 'refused', peer: ID, code: 'not_finite' },
      { event: 'mix', with: ID, strategy: 'broadcast', distance: 0, staleness: 0, stalenessMs: 0, bytes: 1 },
    ] as const
  ).map((event) => eventLine(event))
  assert.deepEqual(lines, [
    "copied the run's current weights (1,500 updates so far)",
    'gave the weights to a joining peer',
    'peer ..eQAJU5SA is here',
    'peer ..eQAJU5SA has fallen silent',
    'peer ..eQAJU5SA has left',
    null,
    'warning: a [2Jb',
    'this peer stopped after 12,000 steps (interrupted)',
    null,
    null,
  ])
})

test("with others, the line has the swarm's steps and the names of three of them", () => {
  const own = { steps: 1_000, stepsPerSecond: 200, returnMean: 1.5, episodes: 9, peers: 4, consensusDistance: null }
  const progress = { ...own, swarm: { steps: 4_200, stepsPerSecond: 810 }, names: ['a', 'b\u001b[2J', 'c', 'd'] }
  assert.equal(
    liveLine(progress, '', 200),
    '1.00k steps  200/s  return 1.50  4 other peers  swarm 4.20k 810/s  with a, b [2J, c and 1 more',
  )
  assert.equal(plainLine(progress), `${plainLine(own)}; swarm 4,200 steps (810/s); with a, b [2J, c and 1 more`)
  assert.equal(plainLine({ ...own, swarm: own }), plainLine(own))
})

test('of many addresses the best is shown, and one at a relay', () => {
  const relayed = '/ip4/192.0.2.1/tcp/1/p2p/12D3KooWR/p2p-circuit/p2p/12D3KooWX'
  assert.deepEqual(addressLines([HERE, '/ip6/::1/tcp/1', THERE, relayed]), [THERE, relayed, 'and 2 more, which --json lists'])
})

test('the start has at most eight lines, and names the averaging rule', () => {
  const choice = { algorithm: 'ppo, as given', settings: 'tuned preset', schedule: 'falling' }
  const dashboard = { url: 'http://127.0.0.1:8080/', token: 'abc' }
  const more = { choice, dashboard, trialEpisodes: 2, joinFlags: ['--env', './my.py'], averaging: 'the gossip of changes' }
  const lines = greeting({ ...facts, ...more, addresses: [HERE, THERE] })
  assert.deepEqual([lines.length, lines[2]], [8, '  averaging    the gossip of changes'])
})
