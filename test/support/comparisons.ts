/** A project for `grapevine compare` with stand-in hosts, and its commands as real processes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { PROGRAM } from '../../src/launch/package.ts'
import { quoted } from '../../src/util/shell/quoted.ts'
import { eventually, FakeHosts } from './hosts.ts'

/** Generous: a clone whose dist is stale is built first, and the machines that run this are slow and busy. */
const DEADLINE_MS = 180_000

/**
 * The action must match the observation, and a constant action returns -0.25. With `fault`, an instance of training throws an error that
 * quotes `database`. The variable ROOM_COST lowers the rewards on a machine, and ROOM_PAUSE slows its steps by that many milliseconds.
 */
const ROOM = `export default class Room {
  observationSpace = { kind: 'box', shape: [1], low: 0, high: 1 }
  actionSpace = { kind: 'box', shape: [1], low: 0, high: 1 }
  chance = 1
  constructor({ database, fault = false, role } = {}) {
    this.error = fault && role === 'train' && new Error('cannot reach ' + database)
  }
  reset({ seed }) {
    this.chance = ((seed ?? this.chance) * 75 + 74) % 65537
    return { observation: [(this.chance % 100) / 100] }
  }
  step(action) {
    if (this.error) throw this.error
    const [cost = 0, pause = 0] = ['COST', 'PAUSE'].map((name) => process.env['ROOM_' + name])
    if (pause) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(pause))
    return { observation: [0], reward: -Math.abs(action[0] - (this.chance % 100) / 100) - cost, terminated: true, truncated: false }
  }
}
`

export class Comparisons {
  readonly hosts: FakeHosts
  /** The working directory, with the environment `room.mjs`. */
  readonly cwd: string

  constructor(context: TestContext) {
    this.hosts = new FakeHosts(context)
    this.cwd = join(this.hosts.root, 'project')
    mkdirSync(this.cwd)
    writeFileSync(join(this.cwd, 'room.mjs'), ROOM)
  }

  /** Starts `grapevine` with these words. `said` has what it has written so far to stdout and stderr. */
  start(words: string) {
    return this.shell(`${quoted(process.execPath)} ${quoted(PROGRAM)} ${words}`)
  }

  shell(command: string) {
    // A user's shell lacks the variable by which npm marks the script that runs these tests.
    const env = { ...process.env, HOME: this.cwd, GRAPEVINE_SSH: this.hosts.ssh, npm_package_name: undefined }
    const child = spawn('/bin/sh', ['-c', `exec ${command}`], { cwd: this.cwd, env, timeout: DEADLINE_MS })
    let said = ''
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text) => (said += text))
    const ended = once(child, 'close').then(([code]) => ({ code: code as number | null, said }))
    const until = (what: string, holds: (said: string) => boolean) =>
      eventually(what, DEADLINE_MS, () => holds(said) || child.exitCode !== null)
    return { child, ended, until }
  }
}
