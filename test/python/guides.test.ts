/** The Python guides run as printed, one after the other in one folder, with this machine in place of the others. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { imports } from '../envs/bridge/support.ts'
import { freePort } from '../support/free-port.ts'
import { scratchFolder } from '../support/scratch.ts'
import { withBuiltDaemon } from './support.ts'

const skip =
  process.env.CI !== 'true' && !['gymnasium', 'onnxruntime'].every((name) => imports(name)) && 'pip install gymnasium onnxruntime'
const cwd = scratchFolder()

/** Saves the blocks whose first line names a file, and returns the guide's commands. */
function open(guide: string): string[] {
  const text = readFileSync(join(import.meta.dirname, `../../docs/guides/${guide}.md`), 'utf8')
  for (const [, name, contents] of text.matchAll(/```\w+\n# ([\w.]+)\n(.*?)```/gs)) writeFileSync(join(cwd, name!), contents!)
  return [...text.matchAll(/```sh\n(.*?)```/gs)].flatMap(([, block]) => block!.trim().split('\n'))
}

function typed(command: string, folder = cwd) {
  const env = withBuiltDaemon()
  const line = command.replace(/^grapevine/, env.GRAPEVINE!).replace(/^python /, 'python3 ')
  // A user's shell lacks the variable by which npm marks the script that runs these tests.
  return promisify(execFile)('sh', ['-c', `exec ${line}`], { cwd: folder, env: { ...env, HOME: cwd, npm_package_name: undefined } })
}

async function printedBy(commands: readonly string[]): Promise<string> {
  let printed = ''
  for (const command of commands) printed += (await typed(command)).stdout
  return printed
}

test('a custom environment is trained, and its policy is deployed', { skip }, async () => {
  assert.match(await printedBy(open('environment')), /mean=0\.97/)
  assert.equal(await printedBy(open('deploying')), 'return 0.97\n[0 1]\n')
})

test('a robot with a camera learns, and its ONNX model gets the return of the evaluation', { skip }, async () => {
  const [training, running] = open('robot')
  const [, mean, seed, evaluated] = /mean return (\S+)\nthe episode with seed (\d+) returned (\S+)/.exec(await printedBy([training!]))!
  assert.ok(Number(mean) > 30, mean)
  const [, returned] = /returned (\S+)/.exec(await printedBy([running!.replace('SEED', seed!)]))!
  assert.ok(Math.abs(Number(returned) - Number(evaluated)) < 0.05, `${returned} for ${evaluated}`)
})

test('a slow simulator is trained with a host', { skip }, async () => {
  const commands = open('machines').map((line) => line.replace('second --requirements requirements.txt', 'localhost'))
  assert.match(await printedBy(commands), /Its 2 peers made.*wrote slow\.safetensors/s)
})

test('settings are ranked over seeds, and the policy is compared with a rule', { skip }, async () => {
  const [comparing, training, evaluating, reporting] = open('evidence')
  assert.match(await printedBy([comparing!]), /The winner is sac.*To export it/s)
  assert.match(await printedBy([training!]), /the rule thermostat/)
  assert.equal((await printedBy([evaluating!])).match(/^-?\d+ +heating .* (better|worse|unclear)$/gm)?.length, 3)
  assert.match(await printedBy([reporting!]), /algorithm=ppo \(3 seeds\), algorithm=sac \(3 seeds\)/)
})

test('the printed command exports the policy from another folder', { skip }, async () => {
  const printed = await printedBy(['grapevine start --env ./corridor.py --until solved --threshold 0.9 --data-dir near'])
  const [, command] = /export the best policy: (.*)/.exec(printed)!
  assert.match((await typed(command!, scratchFolder())).stdout, /wrote policy\.safetensors/)
})

test('a friend joins with the key', { skip }, async (context) => {
  const address = `127.0.0.1:${await freePort()}`
  const [keygen, start, joining, listing] = open('friends').map((line) =>
    line.replaceAll(/\S+:4001/g, address).replace('0.0.0.0:4002', '127.0.0.1:0'),
  )
  await typed(keygen!)
  for (const [command, awaited] of [
    [start, 'Paste this'],
    [joining, 'is here'],
  ] as const) {
    const peer = typed(command!)
    context.after(() => peer.child.kill('SIGINT') && peer)
    let printed = ''
    peer.child.stdout!.on('data', (text) => {
      printed += text
    })
    while (!printed.includes(awaited)) await Promise.race([once(peer.child.stdout!, 'data'), peer.then(() => assert.fail(printed))])
  }
  assert.match(await printedBy([listing!]), /alive/)
})
