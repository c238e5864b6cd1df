/**
 * CPU time of one forward pass or one A2C update, and the peak memory of the process, on one thread: PyTorch's fastest variant, the default engine, and
 * the engine tfjs on native TensorFlow or its own WebAssembly. The `custom` sides run the same layers as a tf.LayersModel, as `--network` does.
 * A task is NETWORK-WORK-BATCH. `torch` needs a --python with PyTorch, and `tensorflow` needs @tensorflow/tfjs-node.
 */
import { createTfjsEngine } from '../../src/engines/tfjs/tfjs.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { modelLike, ownModel } from '../../test/support/own-model.ts'
import { microsecondsOf, prepare, STRETCH_MS, STRETCHES } from './engine/ours.ts'
import { networks, type Task, tasks } from './engine/tasks.ts'
import { ask, requirePython } from './python/program.ts'
import { median } from './runner/statistics.ts'
import type { Result, Run, Study } from './runner/study.ts'

interface EngineRun extends Run<'python'>, Task {
  readonly library: 'torch' | 'wasm' | 'tfjs'
  readonly options?: Partial<Parameters<typeof createWasmEngine>[0]>
  readonly custom?: true
}

export const study: Study<EngineRun> = {
  setup: { python: 'python3' },
  tasks: Object.fromEntries(tasks.map((task) => [`${task.network}-${task.kind}-${task.batch}`, task])),
  defaultTasks: ['nature-inference-32', 'nature-update-32'],
  sides: {
    torch: { library: 'torch' },
    grapevine: { library: 'wasm' },
    relaxed: { library: 'wasm', options: { kernels: 'relaxed' } },
    deterministic: { library: 'wasm', options: { deterministic: true, kernels: 'deterministic' } },
    tensorflow: { library: 'tfjs', options: { backend: 'tensorflow' } },
    'tfjs-wasm': { library: 'tfjs', options: { backend: 'wasm' } },
    'custom-tensorflow': { library: 'tfjs', options: { backend: 'tensorflow' }, custom: true },
    'custom-wasm': { library: 'tfjs', options: { backend: 'wasm' }, custom: true },
  },
  defaultSides: ['torch', 'grapevine', 'tensorflow'],
  seeds: { first: 1, count: 3 },
  figure: { name: 'microseconds', better: 'lower' },
  measure: (run) => (run.library === 'torch' ? measureTorch(run) : measureEngine(run)),
}

async function measureEngine({ library, options, custom, ...task }: EngineRun): Promise<Result> {
  Object.assign(process.env, { TF_NUM_INTRAOP_THREADS: '1', TF_NUM_INTEROP_THREADS: '1' })
  const layers = networks[task.network]
  const spec = custom ? (await ownModel(layers, (tf) => modelLike(tf, layers))).spec : layers
  const engine = await (library === 'tfjs' ? createTfjsEngine : createWasmEngine)({ deterministic: false, ...options })
  const microseconds = microsecondsOf(prepare(engine, task, spec).run)
  return { figures: { microseconds, peakMiB: process.resourceUsage().maxRSS / 1024 } }
}

async function measureTorch({ python, network, kind, batch }: EngineRun): Promise<Result> {
  const program = await requirePython(python, 'torch_engine.py')
  const task = { network, kind, batch, milliseconds: STRETCH_MS }
  const timed = async (variant: string, stretches: number) => {
    const all: { microseconds: number; peakMiB: number }[] = []
    while (all.length < stretches) all.push((await ask(program, { ...task, variant })) as (typeof all)[number])
    return { microseconds: median(all.map(({ microseconds }) => microseconds)), peakMiB: all.at(-1)!.peakMiB }
  }
  let best = { variant: '', microseconds: Infinity }
  for (const variant of ((await ask(program, task)) as { variants: string[] }).variants) {
    const { microseconds } = await timed(variant, 3)
    if (microseconds < best.microseconds) best = { variant, microseconds }
  }
  const figures = await timed(best.variant, STRETCHES)
  program.child.stdin.end()
  return { figures }
}
