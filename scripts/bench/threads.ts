/**
 * What more threads give to updates of 2048 rows, on the clock of the wall: blocks of updates with one and with several threads take turns.
 *
 *   npm run bench -- threads [--rounds 30] [--threads 2]
 *
 * Needs the cores to itself: on a busy machine the helpers rest, and the ratios are near 1. Prints one JSON object per network: milliseconds an
 * update of the fastest block and of the median, and the ratios of both.
 */
import { parseArgs } from 'node:util'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { numberOf } from '../usage.ts'
import { prepare } from './engine/ours.ts'
import { median } from './runner/statistics.ts'

const BATCH = 2048
/** Updates in a row, as an epoch makes them: a single one would measure how the helpers wake up. */
const BLOCK = 10

export async function main(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: { rounds: { type: 'string', default: '30' }, threads: { type: 'string', default: '2' } },
  })
  for (const network of ['mlp64', 'mlp256', 'minatar'] as const) {
    const contestants = [1, numberOf(values, 'threads')].map((threads) => ({
      run: prepare(createWasmEngine({ deterministic: false, threads }), { network, kind: 'update', batch: BATCH }).run,
      times: [] as number[],
    }))
    for (let i = 0; i < numberOf(values, 'rounds'); i++) {
      for (const { run, times } of contestants) {
        const start = performance.now()
        for (let update = 0; update < BLOCK; update++) run()
        times.push((performance.now() - start) / BLOCK)
      }
    }
    const summary = ({ times }: { times: number[] }) => ({ fastest: Math.min(...times), median: median(times) })
    const [one, several] = [summary(contestants[0]!), summary(contestants[1]!)]
    const ratios = { fastest: one.fastest / several.fastest, median: one.median / several.median }
    console.log(JSON.stringify({ network, batch: BATCH, one, several, ratios }))
  }
}

if (import.meta.main) await main(process.argv.slice(2))
