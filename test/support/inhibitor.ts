/** A `systemd-inhibit` or `caffeinate` that notes its calls, and runs its command as the real ones do. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { program } from './hosts.ts'
import { scratchFolder } from './scratch.ts'

const PATIENCE_MS = 60_000

export class FakeInhibitor {
  readonly folder = scratchFolder()
  readonly #log = join(this.folder, 'calls')

  /** `before`: shell code that may refuse or hang. */
  constructor(name: string, before = '') {
    writeFileSync(this.#log, '')
    const script = `#!/bin/sh\necho "$$ $1" >> '${this.#log}'\n${before}\nwhile [ "\${1#-}" != "$1" ]; do shift; done\n"$@"\n`
    program(join(this.folder, name), script)
  }

  get path(): string {
    return `${this.folder}:${process.env.PATH}`
  }

  /** The first argument of each. */
  get calls(): string[] {
    return this.#lines().map(([, first]) => first!)
  }

  /** How many of its processes run. */
  get running(): number {
    const all = execFileSync('ps', ['-axo', 'pid=,stat='], { encoding: 'utf8' })
    return this.#lines().filter(([pid]) => new RegExp(`^ *${pid} +[^Z ]`, 'm').test(all)).length
  }

  #lines(): string[][] {
    return (readFileSync(this.#log, 'utf8').match(/.+/g) ?? []).map((line) => line.split(' '))
  }
}

export async function until(isSo: () => boolean): Promise<void> {
  for (const endMs = performance.now() + PATIENCE_MS; !isSo(); await sleep(20)) assert.ok(performance.now() < endMs, String(isSo))
}
