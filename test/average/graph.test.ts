import assert from 'node:assert/strict'
import { test } from 'node:test'
import { graphNamed, graphNeighbours, nameOfGraph } from '../../src/average/partners/graph.ts'
import { readGraphFile } from '../../src/average/partners/graph-file.ts'
import { isMutual, pairRuleNamed, partnerBy } from '../../src/average/partners.ts'
import { seededRandom } from '../../src/util/random.ts'

const view = ['a', 'b', 'c', 'd', 'e']
const read = (text: string) => {
  const result = readGraphFile(text)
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

test('an adjacency matrix is named, and a wrong list of edges is not taken for one', () => {
  const matrices = [
    '0 1 1\n1 0 1\n1 1 0',
    '0,1,0,0\n0,0,1,0\n0,0,0,1\n1,0,0,0',
    '0 2.5 1e-1\n2.5 0 3\n1e-1 3 0',
    ',0,1,2\n0,0,1,1\n1,1,0,1\n2,1,1,0',
    ';a;b;c\na;0;1;1\nb;1;0;1\nc;1;1;0',
    '[[0. 1. 1.]\n [1. 0. 1.]\n [1. 1. 0.]]',
  ]
  for (const text of matrices) assert.match(read(text), /^it looks like an adjacency matrix, and a list of edges is expected; /, text)
  assert.equal(read('0 1\n1 0'), 'graph:0-1')
  assert.match(read('0 1 0.5\n1 1 0.5\n1 2 0.5'), /^line 2 joins peer 1 with itself/)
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
  for (const text of weighted) assert.deepEqual([read(text), 'weighted' in readGraphFile(text)], [ring, true], text)
  for (const text of ['0 1 {}\n1 2 {}\n2 3 {}\n3 0 {}', 'Source;Target\n0;1\n1;2\n2;3\n3;0'])
    assert.deepEqual([read(text), 'weighted' in readGraphFile(text)], [ring, false], text)
  assert.equal(read('0 1 3\n1 0 2\n2 1 3\n3 0 2'), 'graph:0-1 0-3 1-2 2-3')
  assert.equal(read('0: 1 3\n1: 2 3\n2: 3 1\n3: 0 2'), 'graph:0-1 0-3 1-2 1-3 2-3')
})

test('third numbers that can be weights or neighbours are refused with both ways out', () => {
  assert.equal(
    read('0 1 2\n1 2 3'),
    'its third numbers can be weights (2 edges) or neighbours (4 edges); leave weights out, as in "0 1", or write neighbours after a colon, as in "0: 1 2"',
  )
})

test('a table is read as spreadsheets save it', () => {
  const ring = ['0;1;2,5', '1;2;3,5', '2;3;4', '3;4;1,5', '4;0;2,5']
  const table = (header: string, row: (from: string, to: string, weight: string) => string) =>
    [header, ...ring.map((line) => row(...(line.split(';') as [string, string, string])))].join('\n')
  const texts = [
    table('source;target;weight', (a, b, w) => `${a};${b};${w}`),
    table('sep=;\nSource;Target;Weight;', (a, b, w) => `${a};${b};${w};`),
    table('sep=|\nsource|target|weight', (a, b, w) => `${a}|${b}|${w}`),
    table('"source","target","weight"', (a, b, w) => `"${a}","${b}","${w}"`),
    table('weight\tlabel\ttarget\tsource', (a, b, w) => `${w}\ta b\t${b}\t${a}`),
    table(',from,to,weight,note,colour', (a, b, w) => `7,${a},${b},"${w}","a ""b"",\n# 9,9",#f00`),
    table('#;source;target;weight', (a, b, w) => `7;${a},00;${b},00;${w}`),
    table('Links from peer to peer;;\n;;\nsource;target;weight', (a, b) => `${a};${b};\n;;`),
    table('source target weight', (a, b, w) => `${a}  ${b} ${w} # a comment`),
    table('source,target,weight', (a, b) => `${a},${b} {'weight': 1, 'a': 2}`),
    table('', (a, b, w) => `${a};${b};${w}`),
    table('#\tsource and target', (a, b, w) => `${a}\t${b}\t${w}\t`),
    table('', (a, b, w) => `"${a}","${b}","${w}",`),
    table('', (a, b) => `${a},${b},9,`),
  ]
  for (const text of texts) assert.deepEqual([read(text), 'weighted' in readGraphFile(text)], ['graph:0-1 1-2 2-3 3-4 0-4', true], text)
})

test('lists of neighbours keep their meaning, whatever separates them', () => {
  for (const text of ['0;1,2,3', '0: 1 2,3', '0,1,2,3\n1,0,,', 'from;to\n0;1,2,3', '0,"1,2,3"', '0\t1, 2, 3', '0 1 2,3\n1'])
    assert.equal(read(text), 'graph:0-1 0-2 0-3', text)
})

test('a table whose cells could belong to other columns is refused', () => {
  const refused = {
    'source,target,weight\n0,1,2,5': /^line 2 has 4 cells and the header has 3/,
    'weight,source,target,note\n2,1,0,1,': /^line 2 has 5 cells/,
    'id source target weight\n0 1 2': /^line 2 has 3 cells/,
    'source;target;weight\n0;;2': /^line 2 has no peer in the column "target"/,
    'source;target;weight\n0;1,5;2': /^line 2 has "1,5"/,
    'source;target;weight\n0;1.000;2': /^line 2 has "1.000"/,
    'source,target,note\n0,1,"a\n1,2,b': /^line 2 opens a quote/,
    'source,target,target\n0,1,2': /^line 1 names several columns/,
    'von;nach\n0;1': /name the columns of an edge's peers source and target$/,
    '0;1;2,3;4': /^line 1 has "2,3", which can be a weight or two neighbours/,
    '0 1 2,3\n1 2 3,4': /^line 1 ends with a weight or with two neighbours/,
  }
  for (const [text, fault] of Object.entries(refused)) assert.match(read(text), fault)
})

test('a row that has lost a peer is refused, and comments and empty rows are not', () => {
  const refused = {
    ',1': 'line 2 has no peer in the column of the source',
    '"",1': 'line 2 has no peer in the column of the source',
    '0,': 'line 2 has no peer in the column of the target',
    '0,,2': 'line 2 has no peer in the column of the target',
    '#REF!,1': 'line 2 has "#REF!", which is no number of a peer',
    '#N/A,#N/A': 'line 2 has "#N/A", which is no number of a peer',
    '0,#DIV/0!': 'line 2 has "#DIV/0!", which is no number of a peer',
    '#BEZUG! 1': 'line 2 has "#BEZUG!", which is no number of a peer',
  }
  for (const [row, fault] of Object.entries(refused))
    for (const first of ['source,target', '0,2']) assert.equal(read(`${first}\n${row}\n1,2\n2,3\n3,0`), fault)
  assert.equal(read('source;target;weight\n#NAME?;1;2\n1;2;2'), 'line 2 has "#NAME?", which is no number of a peer')
  for (const text of [
    'source,target\n#TODO!\n#2,3\n,\n0,1 #NEW!\n1,2',
    ',0,1\n,1,2',
    '0,,\n1,0,2',
    '0 1\n\t1 2',
    'id,source,target,weight\n#REF!,0,1,#N/A\n2,1,2,',
  ])
    assert.equal(read(text), 'graph:0-1 1-2', text)
})

test('a very long line is refused in linear time', () => {
  const began = performance.now()
  for (const start of ['', '0 1 ', 'source,target,weight\n0,'])
    for (const part of ['1', ' ', ',', '"', '#', '{', '1.', '1;'])
      assert.ok('fault' in readGraphFile(`${start}${part.repeat(100_000)}\u2028x\nx`), start + part)
  // Quadratic time would take minutes.
  assert.ok(performance.now() - began < 10_000)
})
