/** Arguments that a shell or npm has changed on their way are read as they were meant. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Command } from 'commander'
import { run } from '../../src/cli/main.ts'
import { addPeerOptions, peerFlags } from '../../src/cli/peer-options.ts'
import { takeNpmFlags } from '../../src/cli/typed/npm-flags.ts'
import { restoreValues } from '../../src/cli/typed/values.ts'
import { scratchFolder } from '../support/scratch.ts'
import { fakeIo, said } from './fake.ts'

const home = scratchFolder()
Object.assign(process.env, { HOME: home, USERPROFILE: home })

const NPM = { npm_package_name: 'grapevine-rl', npm_lifecycle_event: 'start' }
const GIT = 'C:/Program Files/Git'

function startCommand(): Command {
  const command = new Command('grapevine').command('start')
  addPeerOptions(command, true)
  return command
}

function settingsOf(platform: string, ...words: string[]) {
  const command = startCommand().parse(words, { from: 'user' })
  restoreValues(command, platform)
  return peerFlags(command).settings
}

test('~ is the home folder in every flag that takes a path, and in no other', () => {
  for (const flag of ['env', 'init-from', 'resume', 'data-dir', 'network', 'swarm-key', 'allow'])
    assert.deepEqual(settingsOf('linux', `--${flag}=~/a`), { [flag]: `${home}/a` })
  assert.deepEqual(settingsOf('linux', '--include', '~', '--include', '~a', '--hosts', '~/h', '--partner', 'graph:~/g'), {
    include: [home, '~a'],
    hosts: [`${home}/h`],
    partner: `graph:${home}/g`,
  })
  // That of a host is another one.
  assert.deepEqual(settingsOf('linux', '--name', '~/a', '--set', 'env.python=~/p'), { name: '~/a', set: ['env.python=~/p'] })
})

test('on Windows also before a backslash, and the quote that a last backslash leaves is dropped', () => {
  assert.deepEqual(settingsOf('win32', '--data-dir', '~\\my run"', '--hosts', 'a python="p"'), {
    'data-dir': `${home}\\my run`,
    hosts: ['a python="p"'],
  })
  assert.deepEqual(settingsOf('linux', '--data-dir', '~\\my run"'), { 'data-dir': '~\\my run"' })
})

test('a run in a folder that is named ~ is still found there', (context) => {
  const before = process.cwd()
  context.after(() => process.chdir(before))
  process.chdir(scratchFolder())
  mkdirSync('~/run', { recursive: true })
  assert.deepEqual(settingsOf('linux', '--data-dir', '~/run'), { 'data-dir': '~/run' })
})

test('the commands read ~ in their arguments and flags', async () => {
  assert.equal((await said(['keygen', '~/swarm.key'])).code, 0)
  assert.ok(existsSync(join(home, 'swarm.key')))
  writeFileSync(join(home, 'run.yaml'), 'name: at-home\n')
  assert.match((await said(['start', '--config', '~/run.yaml', '--dry-run'])).out, /at-home/)
  for (const words of [['eval'], ['report'], ['status', '--data-dir'], ['simulate', '--scenario']]) {
    const { err } = await said([...words, '~/none'])
    assert.ok(err.includes(join(home, 'none')), err)
  }
})

test('an address that Git Bash took for a path is an address again', async () => {
  const listen = [`${GIT}/ip4/0.0.0.0/tcp/4001`, 'D:\\dns\\Git\\ip6\\2001;db8;0;1;2;3;4;5\\tcp\\1', 'C:/ip4/127.0.0.1', '[::1]:80']
  assert.deepEqual(settingsOf('win32', ...listen.flatMap((one) => ['--listen', one]), `--announce=${GIT}/dns4/dns/tcp/1`), {
    listen: ['/ip4/0.0.0.0/tcp/4001', '/ip6/2001:db8:0:1:2:3:4:5/tcp/1', '/ip4/127.0.0.1', '[::1]:80'],
    announce: ['/dns4/dns/tcp/1'],
  })
  assert.deepEqual(settingsOf('win32', '--rendezvous', `${GIT}/ip4/127.0.0.1/tcp/1`), { rendezvous: '/ip4/127.0.0.1/tcp/1' })
  const { code, out } = await said(['join', `${GIT}/ip4/127.0.0.1/tcp/4001`, '--dry-run'])
  assert.equal(code, 0)
  assert.match(out, / \/ip4\/127\.0\.0\.1\/tcp\/4001/)
})

test('flags that npm kept for itself count, and are not passed on to other processes', () => {
  const taken = (variables: Record<string, string>, ...words: string[]) => {
    const env = { ...NPM, ...variables }
    const argv = takeNpmFlags(['start', ...words], startCommand().parent!, env)
    assert.deepEqual(takeNpmFlags(['start'], startCommand().parent!, env), ['start'])
    return argv.slice(1).join(' ')
  }
  assert.equal(taken({ npm_config_resume: 'true', npm_config_dry_run: 'true' }, 'run'), '--dry-run --resume run')
  assert.equal(taken({ npm_config_long: 'true', npm_config_all: 'true', npm_config_mdns: '' }), '--lan --no-mdns')
  assert.equal(taken({ npm_config_set: 'a=1\n\nb=2' }), '--set=a=1 --set=b=2')
  assert.equal(taken({ npm_config_name: 'npm', npm_config_include: 'dev', npm_config_json: '' }, '--name', 'mine'), '--name mine')
  assert.equal(taken({ npm_config_resume: 'true', npm_lifecycle_event: 'test' }), '')
})

test('`npm start --resume` creates no run, and neither does a flag whose value npm has parted from it', async () => {
  const resuming = fakeIo({ env: { ...NPM, npm_config_resume: 'true' } })
  assert.equal(await run(['start', '--dry-run'], resuming), 0)
  assert.match(resuming.written.out, /resume: true/)
  const parted = fakeIo({ env: { ...NPM, npm_config_data_dir: 'true' } })
  assert.equal(await run(['start', 'run'], parted), 2)
  assert.match(parted.written.err, /npm took --data-dir for itself.* npm\.cmd run grapevine -- start --data-dir VALUE/)
})
