/** The README's commands, typed into a shell in which the built package stands in for the clone. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** What a peer prints once it has learned something. */
const PROGRESS = /steps .* return +-?\d/

/** Those of its shell blocks and of its text, in order, without the ones that install and test the clone. */
export function readmeCommands(): readonly string[] {
  const text = readFileSync(join(import.meta.dirname, '../../README.md'), 'utf8')
  return [...text.matchAll(/```sh\n(.*?)```|`(grapevine [^`]*)`/gs)]
    .flatMap(([, block, inline]) => (block ?? inline!).trim().split('\n'))
    .map((line) => line.replace(/^npm ci && /, ''))
    .filter((line) => line !== 'npm test')
    .map((line) => line.replace(/^npm start$/, 'grapevine start').replace(/^npm run grapevine --/, 'grapevine'))
}

export interface Terminal {
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
  /** What runs the shell, such as a network namespace. */
  readonly before: readonly string[]
}

/**
 * Must exit with code 0. A peer gets Ctrl-C once it shows progress; before that, the line that it printed is pasted into a second terminal where
 * the command is the README's first.
 */
export async function typeCommand(command: string, terminal: Terminal): Promise<void> {
  const [program, ...words] = [...terminal.before, 'bash', '-c', `exec ${command}`]
  const child = spawn(program!, words, { cwd: terminal.cwd, env: terminal.env, stdio: ['ignore', 'pipe', 'pipe'] })
  const closed = once(child, 'close')
  let printed = ''
  const progress = new Promise<void>((resolve) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (bytes) => {
        printed += bytes
        if (PROGRESS.test(printed)) resolve()
      })
  })
  try {
    if (/^grapevine (start|join)/.test(command)) {
      await Promise.race([progress, closed])
      assert.match(printed, PROGRESS, `${command}\n${printed}`)
      if (command === 'grapevine start') await typeCommand(/Paste this to join:\n +(.*)/.exec(printed)![1]!, terminal)
      child.kill('SIGINT')
    }
    assert.deepEqual(await closed, [0, null], `${command}\n${printed}`)
  } finally {
    child.kill('SIGKILL')
  }
}
