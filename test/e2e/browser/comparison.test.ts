/** One comparison, whose runs came home from a host, has the same figures and colours in its table, its CSV files, its pictures and its report. */
import assert from 'node:assert/strict'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'csv-parse/sync'
import type { Page } from 'playwright-core'
import { mean } from '../../../src/observe/format.ts'
import { meanOf } from '../../../src/util/numbers.ts'
import { launchBrowser, seriousFaults, skipWithoutBrowser } from '../../support/browser.ts'
import { Comparisons } from '../../support/comparisons.ts'
import { eventually } from '../../support/hosts.ts'

const skip = skipWithoutBrowser || (process.platform !== 'linux' && 'its host is a folder of a Linux machine')

/** The label, figure and colour of each row of the ranking. */
function rankingIn(page: Page): Promise<string[][]> {
  return page.$$eval('.row, .ranking li', (rows) =>
    rows.map((row) => {
      const [label, figure] = row.querySelectorAll('text, span:first-child, b')
      return [label!.textContent!.trim(), figure!.textContent!, getComputedStyle(row.querySelector('.score')!).fill]
    }),
  )
}

function meansIn(file: string, setting: string, isScore: (row: Record<string, string>) => boolean): string[] {
  const rows = parse<Record<string, string>>(readFileSync(file), { columns: true }).filter(isScore)
  return [...Map.groupBy(rows, (row) => row[setting]).values()].map((runs) => mean(meanOf(runs.map((run) => Number(run.return))))).sort()
}

test('every view of a comparison shows its winner, with the same figures and colours', { skip }, async (context) => {
  const project = new Comparisons(context)
  const at = (name: string) => join(project.cwd, name)
  project.hosts.add('a')
  const command =
    'compare --env ./room.mjs --vary learningRate=1e-9,0.003 --seeds 3 --until steps=2k --eval-every 1000 --hosts a:2 --jobs 0'
  writeFileSync(at('notes.txt'), 'mine')
  for (const flag of ['--svg', '--csv']) {
    const { code, said } = await project.start(`${command} ${flag} notes.txt`).ended
    assert.deepEqual([code, /notes\.txt is there already/.test(said), readFileSync(at('notes.txt'), 'utf8')], [2, true, 'mine'])
  }
  const { said } = await project.start(`${command} --svg c.svg --csv c.csv`).ended
  assert.match(said, /, on a: return/)
  const table = [...said.matchAll(/^\| \d +\| (.*?) +\| (.*?) +\|/gm)].map(([, label, figure]) => [label!, figure!])
  assert.deepEqual(
    table.map(([label]) => label),
    ['ppo, learningRate 0.003', 'ppo, learningRate 1e-9'],
  )
  const reported = await project.start('report compare-runs --out r.html --svg r.svg --csv r.csv').ended
  assert.equal(reported.code, 0, reported.said)
  const means = table.map(([, figure]) => figure!.split(' ')[0]).sort()
  assert.deepEqual(
    meansIn(at('c.csv'), 'learningRate', ({ source }) => source === 'score'),
    means,
  )
  assert.deepEqual(
    meansIn(at('r.csv'), 'setting', ({ kind }) => kind === 'policy'),
    means,
  )

  const browser = await launchBrowser({ width: 390 })
  context.after(() => browser.close())
  const page = await browser.context.newPage()
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme })
    const views: string[][][] = []
    for (const name of ['c.svg', 'r.svg', 'r.html']) {
      await page.goto(`file://${at(name)}`)
      const rows = await rankingIn(page)
      views.push(rows)
      assert.deepEqual(
        rows.map((row) => row.slice(0, 2)),
        table,
      )
      const lines = await page.$$eval('polyline, .large .names .mark', (all) =>
        all.map((line) => getComputedStyle(line)).map((style) => (style.stroke === 'none' ? style.borderTopColor : style.stroke)),
      )
      // The curves are in the order of the grid, in which the winner comes last.
      assert.deepEqual([...new Set(lines)], rows.map((row) => row[2]).toReversed(), name)
    }
    assert.deepEqual(views.slice(1), [views[0], views[0]])
    assert.deepEqual(await seriousFaults(page), [])
  }
  assert.match((await page.textContent('main > :first-child'))!, /The winner is ppo, learningRate 0\.003/)
  assert.deepEqual(await page.locator('.large h2').allTextContents(), ['Mean return', 'Evaluation return'])

  // A second comparison in the folder is interrupted in its second run, and may replace the first one's picture.
  const second = project.start(
    'compare --env ./room.mjs --vary gamma=0.5,0.9 --peers 1 --seeds 2 --until steps=4k --set maxStepsPerSecond=1000 --jobs 1 --svg c.svg',
  )
  await second.until('its first result', (text) => text.includes('1 of 4: '))
  await eventually(
    'its second run has a record',
    60_000,
    () => globSync('compare-runs/*/records/*.jsonl', { cwd: project.cwd }).length === 8,
  )
  second.child.kill('SIGINT')
  const [, finished] = /^\| 1 +\| ppo, gamma 0.5 +\| (\S+) /m.exec((await second.ended).said) ?? []
  await project.start('report compare-runs --out r.html').ended
  await page.reload()
  const rows = await page.$$eval('.ranking li', (all) =>
    all.map((row) => [...row.querySelectorAll('span:first-child, b, small')].map((one) => one.textContent)),
  )
  assert.deepEqual(rows.slice(0, 2), [
    ['ppo, gamma 0.5', finished, '1 of 2 seeds'],
    ['ppo, gamma 0.9', '-', '0 of 2 seeds'],
  ])
  assert.deepEqual(
    rows.slice(2).map((row) => row.slice(0, 2)),
    table,
  )
  assert.match((await page.textContent('.missing'))!, /^ppo, gamma 0\.9, seed 1 has not finished, so it is neither drawn nor counted/)
  assert.doesNotMatch((await page.textContent('.large .names'))!, /gamma 0\.9|seed\d/)

  // The first comparison in another order has the same runs, which must not be drawn twice.
  const names = await page.locator('.large .names').first().locator('.mark').count()
  await project.start(command.replace('1e-9,0.003', '0.003,1e-9')).ended
  await project.start('report compare-runs --out r.html').ended
  await page.reload()
  assert.equal(await page.locator('.large .names').first().locator('.mark').count(), names)
})
