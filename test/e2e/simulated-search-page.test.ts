/** `simulate --search --report`: the page has the members of all peers, and nothing about their distance. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { ReportData } from '../../src/observe/reports/charts.ts'
import { scratchFolder } from '../support/scratch.ts'

const GRAPEVINE = join(import.meta.dirname, '../../src/cli/grapevine.cjs')
const folder = scratchFolder()

test('the page of a simulated search shows the members of all peers', () => {
  const file = join(folder, 'search.html')
  const flags = ['--search', '--nodes', '2', '--rounds', '10', '--report', file]
  const printed = execFileSync(process.execPath, [GRAPEVINE, 'simulate', ...flags], { encoding: 'utf8' })
  const page = readFileSync(file, 'utf8')
  const { results, groups } = JSON.parse(/id="data">(.*?)<\/script>/.exec(page)![1]!) as ReportData
  assert.deepEqual(results[0]!.lines.map(({ label }) => label).sort(), ['node-0/0', 'node-0/1', 'node-1/0', 'node-1/1'])
  assert.ok(groups[0]!.charts.some(({ title }) => title === 'learningRate'))
  assert.match(page, /<h2>Candidates<\/h2>/)
  assert.doesNotMatch(printed + page, /onsensus distance|^distance/m)
})
