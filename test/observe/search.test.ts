/** What the terminal, the record and the pages' common view make of a search. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { serveDashboard } from '../../src/observe/dashboard/server.ts'
import { MAX_COPIES_DRAWN, MAX_COPIES_KEPT, MAX_MEMBER_POINTS, MAX_MEMBERS_KEPT } from '../../src/observe/limits.ts'
import { RunRecord } from '../../src/observe/reports/run-record.ts'
import { SearchHistory } from '../../src/observe/search/history.ts'
import { namesIn } from '../../src/observe/search/text.ts'
import { searchView } from '../../src/observe/search/view.ts'
import { hostsText } from '../../src/observe/terminal/hosts-text.ts'
import { statusText } from '../../src/observe/terminal/status-text.ts'
import { eventLine, greeting, liveStatus, plainLine } from '../../src/observe/terminal/terminal.ts'
import { Watch } from '../../src/observe/terminal/watch-text.ts'
import { fakeObserved } from '../support/observed.ts'
import { copyIn, searching } from '../support/searching.ts'

const plain = fakeObserved(1).status()
const at = (selections: number, name?: string) => searching(plain, selections, name)
const MEMBERS = [
  'CANDIDATE  SCORE  STEPS   gamma  learningRate',
  'atlas/1    120.0  4,000  0.9993         0.004',
  'birch/0    120.0  4,000  0.9993         0.002',
  'atlas/0     40.0  4,000    0.99          3e-4',
]

function historyOf(selections: readonly number[], name?: string): SearchHistory {
  const history = new SearchHistory()
  for (const selection of selections) history.take(at(selection, name), 10 * selection)
  return history
}

test('the terminal says what is searched, lists the members, and says nothing of averaging', () => {
  const status = at(4)
  const facts = { ...status, dataDir: '/d', program: 'grapevine', joinFlags: [], dashboard: null, command: 'start' } as const
  const greeted = greeting({ ...facts, averaging: 'none' })
  assert.ok(greeted.includes('  searches     gamma 0.9..0.9999, learningRate 1e-5..0.01'))
  assert.match(plainLine(liveStatus(status)), /; best 120\.0 of 3 candidates;/)
  assert.match(plainLine(liveStatus(at(0))), /; 3 candidates;/)
  const screens = [statusText(status), hostsText(status, []), new Watch().lines(status, 200)]
  for (const lines of screens) assert.ok(lines.join('\n').includes(MEMBERS.join('\n')), lines.join('\n'))
  assert.doesNotMatch([greeted, ...screens].flat().join('\n'), /averag|distance|MIXES/)
})

test("the hosts' table keeps to its rows with many members", () => {
  const status = at(1)
  const members = Array.from({ length: 30 }, (_, i) => ({ ...status.search.members[0]!, peer: `peer ${i}` }))
  const lines = hostsText({ ...status, search: { ...status.search, members } }, [], 20)
  assert.equal(lines.length, 21)
  assert.equal(lines.at(-1), 'and 14 more; grapevine status lists all')
})

test('a copy is one line', () => {
  const line = (changes: object) => eventLine({ event: 'copy', ...copyIn(plain), ...changes }, namesIn(at(3, 'bir\nch')))
  const now = 'now gamma 0.9993, learningRate 0.004'
  assert.equal(line({}), `candidate atlas/1 copied bir ch/0 at 3,000 steps (mean return 88.0 against its own 9.50); ${now}`)
  assert.equal(
    line({ reason: 'diverged', fromPeer: plain.peer, fromMember: 1 }),
    `candidate atlas/1 copied its own earlier state at 3,000 steps (it had diverged); ${now}`,
  )
})

test('each score, change of values and copy is kept once, however often the status is read', () => {
  const history = historyOf([0, 0, 1, 2, 2, 3, 3, 4])
  assert.equal(history.take(at(4), 50), null)
  const { scores, values } = searchView(history.all!)
  assert.deepEqual(scores[0]!.lines[1]!.points, [
    [10, 1_000, 3],
    [20, 2_000, 6],
    [30, 3_000, 90],
    [40, 4_000, 120],
  ])
  assert.deepEqual(
    values[1]!.lines[1]!.points.map(([, , value]) => value),
    [1e-5, 1e-5, 1e-5, 1e-5, 0.004, 0.004],
  )
  assert.deepEqual(
    values.map(({ title, log }) => [title, log]),
    [
      ['gamma', false],
      ['learningRate', true],
    ],
  )
  assert.deepEqual(history.all!.copies, [{ ...copyIn(plain), seconds: 30 }])
  assert.equal(new SearchHistory().take(plain, 0), null)
})

test("a late peer shows a member's earlier scores, and does not give them today's values", () => {
  const { scores, values } = searchView(historyOf([4]).all!)
  assert.deepEqual(
    scores[0]!.lines[2]!.points.map(([, steps]) => steps),
    [1_000, 2_000, 3_000, 4_000],
  )
  assert.deepEqual(values[1]!.lines[1]!.points, [[40, 4_000, 0.004]])
})

test('after steps went back, scores at steps that were passed before are new; a member that never had a turn is not shown', () => {
  const history = historyOf([0])
  const without = (status: ReturnType<typeof at>) => ({
    ...status,
    search: { ...status.search, members: status.search.members.slice(0, 1) },
  })
  for (const [seconds, selections] of [2, 1, 2].entries()) history.take(without(at(selections)), seconds)
  const { lines } = searchView(history.all!).scores[0]!
  assert.deepEqual(
    lines[0]!.points.map(([seconds, steps]) => `${seconds} ${steps}`),
    ['0 1000', '0 2000', '2 2000'],
  )
  assert.doesNotMatch(searchView(history.all!).cards[0]!.markup, /gone/)
})

test('a number that is given again is another member, and one that was only silent stays the same', () => {
  const history = historyOf([2])
  const { search, ...status } = at(4)
  history.take({ ...status, search: { ...search, members: search.members.slice(0, 1), copies: [] } }, 30)
  const members = search.members.with(1, { ...search.members[1]!, scores: [] })
  history.take({ ...status, search: { ...search, members, copies: [{ ...copyIn(plain), reason: 'added' }] } }, 40)
  const { values, cards } = searchView(history.all!)
  assert.deepEqual(
    values[0]!.lines.map(({ label }) => label),
    ['atlas/0', 'atlas/1 (gone)', 'birch/0', 'atlas/1'],
  )
  assert.match(cards[1]!.markup, /y1="94" y2="128"/, 'the arrow leads to the new one')
})

test('a record holds the search after its peers have left, appended or written whole, and goes on after a restart', () => {
  const record = new RunRecord()
  const last = at(4)
  const alone = { ...last, peers: [], search: { ...last.search, members: last.search.members.slice(0, 2) } }
  const appended = [at(1), at(2), at(3), last, alone].map((status, i) => record.takeSearch(status, i)).join('')
  assert.equal(
    record.take({ event: 'copy', ...copyIn(plain) }, 5, () => ({})),
    '',
  )
  assert.match(searchView(record.search.all!).cards[0]!.markup, /birch\/0 \(gone\)/)
  for (const text of [appended, record.lines()]) {
    const read = RunRecord.parse(`${text}{"kind":"search","members":7}\n`)
    assert.deepEqual([read.search.all, read.damaged], [record.search.all, 1])
    assert.equal(read.takeSearch(alone, 9), '')
  }
})

test('a long search with ever new peers stays bounded, and keeps the latest of those that are there', () => {
  const history = new SearchHistory()
  const status = at(1)
  for (let i = 1; i <= 400; i++) {
    const own = { ...status.search.members[0]!, steps: i, scores: [{ steps: i, mean: i, error: 0 }] }
    const copies = [{ ...copyIn(plain), member: 0, fromPeer: plain.peer, steps: i }]
    history.take({ ...status, search: { ...status.search, members: [own, { ...own, peer: `peer ${i}` }], copies } }, i)
  }
  const { members, copies } = history.all!
  assert.deepEqual([members.length, copies.length, members.at(-1)!.peer], [MAX_MEMBERS_KEPT, MAX_COPIES_KEPT, 'peer 400'])
  assert.ok(members[0]!.points.length <= MAX_MEMBER_POINTS + 1)
  assert.equal(members[0]!.points.at(-1)!.score, 400)
  assert.equal(searchView(history.all!).cards[1]!.markup.match(/<circle/g)!.length, MAX_COPIES_DRAWN)
})

test("after a copy a member's lane has the colour of its source; names stay text", () => {
  const { cards } = searchView(historyOf([1, 3], '<b>').all!)
  const lanes = [...cards[1]!.markup.matchAll(/x1="(\S+)" x2="(\S+)" y1="(\d+)" y2="\3" stroke-width="4" stroke="var\(--peer-(\d)/g)]
  assert.deepEqual(lanes.map((found) => found.slice(1).join(' ')).sort(), [
    '0 100% 26 0',
    '0 100% 94 2',
    '0 60.00% 60 1',
    '60.00% 100% 60 2',
  ])
  for (const { markup } of cards) assert.ok(markup.includes('&lt;b&gt;/0') && !markup.includes('<b>'))
})

test("/metrics has this peer's members, and /api/search what happened before it was asked", async (context) => {
  const fake = fakeObserved(1)
  let selections = 1
  const dashboard = await serveDashboard({ ...fake, status: () => at(selections) }, { host: '127.0.0.1', port: 0 }, 'token')
  context.after(() => dashboard.close())
  fake.tick()
  selections = 3
  fake.emit({ event: 'copy', ...copyIn(plain) })
  const metrics = await (await fetch(`${dashboard.url}metrics`)).text()
  assert.deepEqual(metrics.match(/^grapevine_search_(score|copies).*|^grapevine_search_value.*"1".*/gm), [
    'grapevine_search_score{member="0"} 30',
    'grapevine_search_score{member="1"} 90',
    'grapevine_search_value{member="1",name="gamma"} 0.9993',
    'grapevine_search_value{member="1",name="learningRate"} 0.004',
    'grapevine_search_copies_total{reason="behind"} 1',
  ])
  const { values } = (await (await fetch(`${dashboard.url}api/search`)).json()) as ReturnType<typeof searchView>
  assert.deepEqual(
    values[1]!.lines[1]!.points.map(([, , value]) => value),
    [1e-5, 1e-5, 1e-5, 0.004],
  )
})
