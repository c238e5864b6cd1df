import assert from 'node:assert/strict'
import { test } from 'node:test'
import { graphNamed, graphNeighbours, nameOfGraph } from '../../src/average/partners/graph.ts'
import { readGraph } from '../../src/average/partners/graph-text.ts'
import { isMutual, pairRuleNamed, partnerBy } from '../../src/average/partners.ts'
import { seededRandom } from '../../src/util/random.ts'

const view = ['a', 'b', 'c', 'd', 'e']
const read = (text: string) => {
  const result = readGraph(text)
  return 'fault' in result ? result.fault : nameOfGraph(result.graph)
}

test('edges and lists of neighbours, as people and programs write them', () => {
  assert.equal(read('# a star\n0 1\n2-0\n\n0: 3 # the last\n'), 'graph:0-1 0-2 0-3')
  assert.equal(read('0 1 2\n1 2\n2\n'), 'graph:0-1 0-2 1-2')
  assert.deepEqual(graphNamed('graph:0-1 1-2'), {
    peers: 3,
    edges: [
      [0, 1],
      [1, 2],
    ],
  })
  assert.equal(graphNamed('ring'), null)
  assert.equal(graphNamed('graph:0-0'), null)
})

test('what no swarm can average along is told with its line', () => {
  assert.equal(read('0 1\n1 two'), 'line 2 has "two", which is no number of a peer')
  assert.equal(read('0 1\n1 1'), 'line 2 joins peer 1 with itself')
  assert.equal(read('0 1\n2 3'), 'nothing leads from peer 0 to peer 2, so the two would never learn from each other')
  assert.equal(read('0 1 2 4\n'), 'nothing leads from peer 0 to peer 3, so the two would never learn from each other')
  assert.equal(read('# nothing'), 'it joins no peers')
  const complete = Array.from({ length: 80 }, (_, i) => `${i}: ${Array.from({ length: 80 }, (_, j) => j).filter((j) => j !== i)}`)
  assert.equal(read(complete.join('\n')), 'it has more than 2500 edges')
})

test('in each round pairs along the edges, the same for both; over the rounds every edge', () => {
  const rule = pairRuleNamed('graph:0-1 1-2 2-3 3-0')
  const random = seededRandom('graph')
  const used = new Set<string>()
  for (let epoch = 0; epoch < 50; epoch++) {
    const partners = view.slice(0, 4).map((self) => partnerBy(rule, { self, view: view.slice(0, 4), run: 'a run', epoch, random }))
    for (const [i, partner] of partners.entries()) {
      // A ring of four always has a perfect matching.
      assert.ok(partner !== null && isMutual(rule, { self: view[i]!, view, run: 'a run', epoch, random }))
      assert.equal(partners[view.indexOf(partner)], view[i])
      used.add([view[i], partner].sort().join(''))
    }
  }
  assert.deepEqual([...used].sort(), ['ab', 'ad', 'bc', 'cd'])
})

test('peers that are away are passed over, and one beyond the graph averages with any', () => {
  const graph = graphNamed('graph:0-1 0-2 0-3')!
  assert.deepEqual(graphNeighbours(graph, view, 'a'), ['b', 'c', 'd'])
  assert.deepEqual(graphNeighbours(graph, view, 'c'), ['a'])
  assert.deepEqual(graphNeighbours(graph, ['a', 'b'], 'a'), ['b'])
  assert.deepEqual(graphNeighbours(graph, view, 'e'), ['a', 'b', 'c', 'd'])
  const beyond = { self: 'e', view, run: 'a run', epoch: 1, random: seededRandom('e') }
  assert.equal(isMutual(graph, beyond), false)
  assert.notEqual(partnerBy(graph, beyond), null)
})

test('a weighted edge list gives its edges, and lists of two neighbours stay lists', () => {
  const ring = 'graph:0-1 1-2 2-3 0-3'
  const weighted = [
    '0 1 3\n1 2 3\n2 3 1\n3 0 2',
    '0 1 1\n1 2 1\n2 3 1\n0 3 1',
    '0 1 10\n1 2 20\n2 3 30\n0 3 40',
    '0 1 3.0\n1 2 1e-3\n2 3 -1\n3 0 2',
    "0 1 {'weight': 3}\n1 2 {}\n2 3 {'weight': 0.5, 'name': 'a'}\n3 0 {}",
    'source,target,weight\n0,1,2\n1,2,3\n2,3,0\n3,0,1',
  ]
  for (const text of weighted) assert.deepEqual([read(text), 'weighted' in readGraph(text)], [ring, true], text)
  for (const text of ['0 1 {}\n1 2 {}\n2 3 {}\n3 0 {}', 'Source;Target\n0;1\n1;2\n2;3\n3;0'])
    assert.deepEqual([read(text), 'weighted' in readGraph(text)], [ring, false], text)
  assert.equal(read('0 1 3\n1 0 2\n2 1 3\n3 0 2'), 'graph:0-1 0-3 1-2 2-3')
  assert.equal(read('0: 1 3\n1: 2 3\n2: 3 1\n3: 0 2'), 'graph:0-1 0-3 1-2 1-3 2-3')
})

test('third numbers that can be weights or neighbours are refused with both ways out', () => {
  assert.equal(
    read('0 1 2\n1 2 3'),
    'its third numbers can be weights (2 edges) or neighbours (4 edges); leave weights out, as in "0 1", or write neighbours after a colon, as in "0: 1 2"',
  )
})
