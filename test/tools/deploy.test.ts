/** What scripts/deploy promises: peers come back by themselves, in whatever order machines do. */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse, parseAllDocuments } from 'yaml'
import { exitCodeOf } from '../../src/session/exit.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { scratchFolder } from '../support/scratch.ts'

const read = (name: string) => readFileSync(join(import.meta.dirname, '../../scripts/deploy', name), 'utf8')

test('the systemd unit tries again where nobody was there to join yet, and not where the command is wrong', () => {
  const never = /^RestartPreventExitStatus=(.*)$/m.exec(read('grapevine.service'))![1]!.split(' ').map(Number)
  const codeOf = (code: string, fault: 'local' | 'network') => exitCodeOf(new GrapevineError(code, fault, ''))
  assert.ok(!never.includes(codeOf('refused', 'network')))
  assert.ok(!never.includes(codeOf('timeout', 'network')))
  assert.ok(never.includes(codeOf('usage', 'local')))
})

test('the containers start with the machine, each goes on with its run, and no joiner is given the address of the founder', () => {
  const { services, networks } = parse(read('compose.yaml'), { merge: true })
  const { subnet, ip_range: range } = networks.swarm.ipam.config[0]
  assert.deepEqual([subnet, range, services.founder.networks.swarm.ipv4_address], ['172.30.0.0/24', '172.30.0.128/25', '172.30.0.10'])
  for (const { restart, command } of [services.founder, services.second, services.third] as { restart: string; command: string }[]) {
    assert.equal(restart, 'unless-stopped')
    assert.match(command, / --continue /)
  }
})

test('every service and job takes a swarm key from a file, so that its peers trust each other', () => {
  const { founder, second, third } = parse(read('compose.yaml'), { merge: true }).services
  const { args } = parseAllDocuments(read('kubernetes-job.yaml')).at(-1)!.toJS().spec.template.spec.containers[0]
  const unit = /^ExecStart=.*$/m.exec(read('grapevine.service'))![0]
  for (const command of [founder.command, second.command, third.command, args.join(' '), unit])
    assert.match(command, / --swarm-key[ =]\/[\w/]+\/swarm\.key /)
})

test('neither the job nor its step ends with a failed node', () => {
  assert.match(read('slurm.sbatch'), /^#SBATCH --no-kill$.*^srun --no-kill /ms)
})

test("an evicted pod fails after its peer has saved; otherwise it has the peer's exit code", {
  skip: process.platform === 'win32',
}, async () => {
  const [shell, ...words] = parseAllDocuments(read('kubernetes-job.yaml')).at(-1)!.toJS().spec.template.spec.containers[0].command
  const cwd = scratchFolder()
  mkdirSync(join(cwd, 'lib/cli'), { recursive: true })
  const peer = `if (process.argv[2] !== 'start') process.exit(Number(process.argv[2]))
    const training = setTimeout(() => {}, 60_000)
    process.on('SIGTERM', () => setTimeout(() => { require('fs').writeFileSync('checkpoint', 'saved'); clearTimeout(training) }, 50))
    console.log('training')`
  writeFileSync(join(cwd, 'lib/cli/grapevine.cjs'), peer)
  const pod = (argument: string) => spawn(shell, [...words, argument], { cwd })
  for (const code of [0, 75]) assert.deepEqual(await once(pod(`${code}`), 'exit'), [code, null])
  const evicted = pod('start')
  await once(evicted.stdout, 'data')
  evicted.kill('SIGTERM')
  assert.deepEqual(await once(evicted, 'exit'), [143, null])
  assert.equal(readFileSync(join(cwd, 'checkpoint'), 'utf8'), 'saved')
})
