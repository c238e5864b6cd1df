/**
 * The learning curves of runs as an SVG, over the steps of all peers: the training return, and beside it the evaluations. One run has a
 * line for each peer. Several runs have one for each setting, whose seeds are drawn as in a report's page. Pure functions only.
 */
import { rising } from '../../observe/charts/lines.js'
import { peerLabel, plural, terminalSafe } from '../../observe/format.ts'
import { acrossSeeds } from '../../observe/reports/bands.ts'
import { type CurveRow, curveRows } from '../../observe/reports/curve-rows.ts'
import { REPORT_GENERATOR } from '../../observe/reports/report-page.ts'
import type { Setting } from '../../observe/reports/seeds.ts'
import type { Curve } from '../../sim/compare/curves.ts'
import { drawPicture } from '../../sim/compare/picture.ts'

/** The first line. A file that begins with it may be overwritten by a newer picture. */
export const PICTURE_MARK = `<!-- ${REPORT_GENERATOR} -->\n`

const PANELS = { training: 'Training, last 100 episodes', evaluation: 'Evaluations, greedy actions' } as const

/** A seed is drawn beyond its band if it has this many times the band's steps. Seeds of one budget differ by less. */
const LONGER = 1.2

/** A line of the picture, with the rows of each of its seeds. */
interface Series {
  readonly name: string
  readonly seeds: readonly (readonly CurveRow[])[]
}

/** Returns null if no curve has two points. */
export function curvesPicture(settings: readonly Setting[]): string | null {
  const runs = settings.flatMap((setting) => setting.runs)
  const all = runs.length === 1 ? ofPeers(settings[0]!) : settings.map(ofSetting)
  const panels = Object.entries(PANELS)
    .map(([kind, title]) => ({ title, curves: all.flatMap((series) => curvesOf(series, kind)) }))
    .filter(({ curves }) => curves.length > 0)
  if (panels.length === 0) return null
  const titles = [...new Set(runs.map(({ title }) => title))]
  const band = all.some(({ seeds }) => seeds.length > 1) ? 'lowest to highest seed, around their mean' : 'none, each line is one seed'
  const labels = { x: 'environment steps of all peers', y: 'mean return', band }
  const title = terminalSafe(titles.length === 1 ? titles[0]! : `${plural(runs.length, 'run')} compared`)
  return PICTURE_MARK + drawPicture({ title, panels, threshold: null, labels, command: '' })
}

function ofPeers({ runs: [run] }: Setting): Series[] {
  const peers = curveRows(run!)
  return peers.map(({ rows, ...peer }) => ({ name: peers.length === 1 ? terminalSafe(run!.label) : peerLabel(peer), seeds: [rows] }))
}

/** Of a swarm, one peer is drawn. */
function ofSetting({ label, runs }: Setting): Series {
  return { name: terminalSafe(label), seeds: runs.map((run) => curveRows(run)[0]?.rows ?? []) }
}

/** The band covers the steps that all seeds have. A seed that ran much longer continues as a line of its own. */
function curvesOf({ name, seeds }: Series, kind: string): Curve[] {
  const curves = seeds
    .map((rows) => rows.filter((row) => row.kind === kind).map(({ seconds, totalSteps, mean }) => [seconds, totalSteps, mean] as const))
    .map((points) => rising(points, 'steps'))
    .filter(({ length }) => length > 1)
  const band = curves.length > 1 && curves.length === seeds.length ? acrossSeeds(curves) : []
  const end = band.at(-1)?.x ?? -1
  const alone = curves
    .filter((curve) => curve.at(-1)![0] > LONGER * end)
    .map((curve) => curve.filter(([x]) => x >= end).map(([x, mean]) => ({ x, mean, low: mean, high: mean })))
  return [band, ...alone]
    .filter(({ length }) => length > 1)
    .map((points) => ({ name, points: points.map(({ x, mean, low, high }) => ({ steps: x, median: mean, low, high })) }))
}
