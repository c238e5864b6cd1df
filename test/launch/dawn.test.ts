/** Which hosts get a copy of Dawn. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { globSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { dawnFiles } from '../../src/launch/dawn.ts'
import { type HostContext, LaunchedHost } from '../../src/launch/launched-host.ts'
import { Ssh } from '../../src/launch/ssh.ts'
import type { Task } from '../../src/launch/task.ts'
import { FakeHosts } from '../support/hosts.ts'

const skip = process.platform === 'linux' ? false : 'imitates the GPUs of Linux'

const TASK = {
  layout: { cwd: '.', importRoots: [], caller: 'shell' },
  variables: { forwarded: {}, named: [] },
  packages: null,
  requirements: null,
  needsCheck: false,
} as unknown as Task

/** Makes Node find the device file of a GPU, or none. */
const device = (isThere: boolean) =>
  `const fs = require('fs'), { existsSync } = fs; fs.existsSync = (path) => path === '/dev/nvidiactl' ? ${isThere} : !path.startsWith('/dev/') && existsSync(path)`

/** What the Node of each host runs first. */
const MACHINES = {
  gpu: device(true),
  cpu: device(false),
  old: `${device(true)}; process.report.getReport = () => ({ header: { glibcVersionRuntime: '2.28' } })`,
  rare: `${device(true)}; Object.defineProperty(process, 'arch', { value: 'ppc64' })`,
}

/** Copies only the manifest of Grapevine's own files, which saves seconds. */
class SshWithFewFiles extends Ssh {
  override async package() {
    const whole = await super.package()
    return { ...whole, files: whole.files.filter(({ name }) => name === 'package.json') }
  }
}

test('only a host that can use Dawn gets it, in its own build, and once', { skip }, async (context) => {
  const hosts = new FakeHosts(context)
  const ssh = new SshWithFewFiles({ command: hosts.ssh })
  const prepare = async (name: string) => {
    const said: string[] = []
    const emit: HostContext['emit'] = ({ message }) => void said.push(message)
    const host = new LaunchedHost({ name, peers: 1 }, { ssh: ssh as Ssh, emit } as HostContext)
    assert.ok(await host.prepare(TASK, async () => []).finally(() => host.close()), said.join())
    return said.join()
  }
  const copied = (name: string, pattern: string) => globSync(`.grapevine/hosts/copies/*/files/${pattern}`, { cwd: hosts.home(name) })
  for (const [name, code] of Object.entries(MACHINES)) {
    const profile = `export PATH='${dirname(process.execPath)}':$PATH VK_DRIVER_FILES=driver.json NODE_OPTIONS='--require ./machine.cjs'`
    writeFileSync(join(hosts.add(name, profile), 'machine.cjs'), code)
  }

  const [withGpu, ...others] = await Promise.all(Object.keys(MACHINES).map(prepare))
  assert.match(withGpu!, /^copying 5 files \(\d\d(\.\d)? MB\)$/)
  for (const said of others) assert.match(said, /^copying 1 file \([\d.]+ kB\)$/)
  assert.deepEqual(
    copied('gpu', 'node_modules/webgpu/**/*.*')
      .map((path) => path.split('/webgpu/')[1])
      .sort(),
    ['LICENSE.md', `dist/linux-${process.arch}/dawn.node`, 'index.js', 'package.json'],
  )
  const cwd = join(hosts.home('gpu'), dirname(copied('gpu', 'package.json')[0]!))
  const program = "import('webgpu').then(({ create }) => console.log(typeof create))"
  assert.equal(execFileSync(process.execPath, ['-e', program], { cwd, encoding: 'utf8' }), 'function\n')
  assert.equal(await prepare('gpu'), '')
})

test("a launcher has the builds of other platforms, and sends nothing for a name that is not a build's", async () => {
  assert.equal((await dawnFiles('darwin-universal')).at(1)?.name, 'node_modules/webgpu/dist/darwin-universal/dawn.node')
  for (const name of ['', '..', '../build']) assert.deepEqual(await dawnFiles(name), [])
})
