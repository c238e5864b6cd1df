/** Four instances of fragile.ts or fragile.py behind each kind of channel. As a program, it steps them until Ctrl-C. */
import { writeSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import type { Supervision } from '../../../src/envs/host/supervisor.ts'
import { loadOwnModule } from '../../../src/envs/loading/own-module.ts'
import { startTemplate } from '../../../src/envs/python/life/template.ts'
import { assumeTask } from '../../../src/envs/python/tasks/choose.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'

/** `workers` is the number of threads or processes. The fork comes last, because every later worker would be forked too. */
export const CHANNELS = {
  inline: { file: 'fragile.ts', workers: 1 },
  'inline, asynchronous': { file: 'fragile-async.ts', workers: 1 },
  thread: { file: 'fragile.ts', workers: 2 },
  process: { file: 'fragile.py', workers: 2 },
  fork: { file: 'fragile.py', workers: 2 },
}

export type ChannelName = keyof typeof CHANNELS

export async function openerOf(name: ChannelName) {
  const { file, workers } = CHANNELS[name]
  const path = join(import.meta.dirname, file)
  const inPython = file.endsWith('.py')
  if (name === 'fork') startTemplate()
  const { id } = inPython
    ? assumeTask(path)
    : await loadOwnModule(path, {}, { masked: false, ...(file.includes('async') && { isRemote: true }) })
  return (options: object, supervision?: Supervision) => {
    const ofPython = inPython && { processes: workers, ...(supervision?.hangMs && { stepTimeoutMs: supervision.hangMs }) }
    return makeVectorEnv(id, 4, { ...options, ...ofPython }, supervision, workers)
  }
}

if (import.meta.main) {
  const [name, folder] = process.argv.slice(2)
  const vector = (await openerOf(name as ChannelName))({ folder, closeMs: 100 })
  const out = allocateBuffers(vector)
  process.on('SIGINT', () => process.exit(130))
  vector.reset(0, out.observations)
  writeSync(1, 'stepping')
  for (;;) {
    vector.step(new Int32Array(4), out)
    await nextTurn()
  }
}
