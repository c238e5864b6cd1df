/** Loads Dawn, and opens a device on one of this machine's adapters. */
import { messageOf } from '../../util/errors.ts'
import type { Adapter } from './commands.ts'

/** Our shaders check their own bounds, and write their workgroup memory before they read it. */
const TOGGLES = 'enable-dawn-features=disable_robustness,disable_workgroup_init'

const SOFTWARE = /llvmpipe|swiftshader|Microsoft Basic Render/i

/** Dawn crashes if the objects that `create` returned are collected while a device lives (dawn-gpu/node-webgpu, issue 23). */
const held: GPU[] = []

/** Opens the GPU with that index, of which 0 is the fastest. A software adapter is opened only if there is no GPU. */
export async function openAdapter(index: number): Promise<{ device: GPUDevice; adapter: Adapter }> {
  const { create } = await import('webgpu').catch((error: unknown) => {
    throw new Error(`the package webgpu cannot be loaded (${messageOf(error).split('\n')[0]})`)
  })
  const request = (...options: string[]): Promise<GPUAdapter | null> => {
    held.push(create([TOGGLES, ...options]) as unknown as GPU)
    return held.at(-1)!.requestAdapter({ powerPreference: 'high-performance' })
  }
  // Dawn lists its adapters only in the error for a name that none of them has.
  const listing = await request('adapter=?').then(String, messageOf)
  const { name, ...among } = choose(listing, index)
  const found = await request(`adapter=${name}`)
  if (found === null) throw new Error(`the adapter ${name} does not answer`)
  const { maxBufferSize, maxStorageBufferBindingSize } = found.limits
  const device = await found.requestDevice({ requiredLimits: { maxBufferSize, maxStorageBufferBindingSize } })
  const isSoftware = SOFTWARE.test(name) || found.info.isFallbackAdapter
  return { device, adapter: { name, isSoftware, ...among, mostBytes: Math.min(maxBufferSize, maxStorageBufferBindingSize) } }
}

/**
 * Chooses from Dawn's list of adapters, which begins with the fastest. An integrated GPU beside a card is no equal of it, so only the
 * adapters of the first one's backend and maker take turns.
 */
export function choose(listing: string, index: number): Pick<Adapter, 'name' | 'count' | 'twins'> {
  const all = [...listing.matchAll(/backend: '(\w+)', name: '(.+)'/g)].map(([, backend, name]) => ({ backend, name: name! }))
  const first = all.find(({ name }) => !SOFTWARE.test(name)) ?? all[0]
  if (first === undefined) throw new Error('WebGPU finds no adapter')
  const kindOf = ({ backend, name }: typeof first): string => `${backend} ${name.split(' ')[0]}`
  const names = all.filter((each) => kindOf(each) === kindOf(first)).map(({ name }) => name)
  const place = index % names.length
  return { name: names[place]!, count: names.length, twins: names.slice(0, place).filter((name) => name === names[place]).length }
}
