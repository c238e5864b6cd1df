/** Imitates other operating systems in this process, until the end of a test. */
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import type { TestContext } from 'node:test'

export function asPlatform(context: TestContext, value: NodeJS.Platform): void {
  const real = Object.getOwnPropertyDescriptor(process, 'platform')!
  Object.defineProperty(process, 'platform', { value })
  context.after(() => Object.defineProperty(process, 'platform', real))
}

export function withVariable(context: TestContext, name: string, value: string): void {
  const real = process.env[name]
  process.env[name] = value
  context.after(() => (real === undefined ? Reflect.deleteProperty(process.env, name) : Reflect.set(process.env, name, real)))
}

/** A function of node:fs/promises, also for modules that have imported it by name. */
export function replacing(context: TestContext, name: keyof typeof fs, other: (...args: never[]) => Promise<unknown>): void {
  const real = fs[name]
  const put = (value: unknown) => {
    Reflect.set(fs, name, value)
    syncBuiltinESMExports()
  }
  put(other)
  context.after(() => put(real))
}
