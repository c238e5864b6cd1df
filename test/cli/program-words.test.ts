import assert from 'node:assert/strict'
import { chmod, mkdir, symlink, writeFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { programWords } from '../../src/session/program-words.ts'
import { temporaryFolder } from '../platform/node/folder.ts'

/** A machine with a launcher, a Node, and a folder in PATH where both may be linked. */
async function machine(context: TestContext) {
  const root = await temporaryFolder(context)
  const launcher = join(root, 'my lib', 'grapevine.cjs')
  const node = join(root, 'node-22', 'node')
  const bin = join(root, 'bin')
  for (const folder of ['my lib', 'node-22', 'bin']) await mkdir(join(root, folder))
  for (const file of [launcher, node]) {
    await writeFile(file, '')
    await chmod(file, 0o755)
  }
  return { root, launcher, node, bin, env: { PATH: ['/nowhere', bin].join(delimiter) } }
}

const unix = { skip: process.platform === 'win32' }

test('started through npm in a clone: through npm', () => {
  const env = { npm_package_name: 'grapevine-rl', npm_lifecycle_event: 'start' }
  assert.equal(
    programWords({ shell: 'sh', env, launcher: '/x/src/cli/grapevine.cjs', node: '/x/node', cwd: '/x' }),
    'npm --prefix /x run grapevine --',
  )
})

test('installed where the shell finds it: by its name', unix, async (context) => {
  const { root, launcher, node, bin, env } = await machine(context)
  await symlink(launcher, join(bin, 'grapevine'))
  assert.equal(programWords({ shell: 'sh', env, launcher, node, cwd: root }), 'grapevine')
  assert.equal(programWords({ shell: 'sh', env, launcher: join(bin, 'grapevine'), node, cwd: root }), 'grapevine')
})

test('another program of that name is not taken for ours', unix, async (context) => {
  const { root, launcher, node, bin, env } = await machine(context)
  await writeFile(join(bin, 'grapevine'), '')
  await symlink(node, join(bin, 'node'))
  assert.equal(programWords({ shell: 'sh', env, launcher, node, cwd: root }), `node '${launcher}'`)
})

test('by path, with the Node that runs it where the shell would find another', unix, async (context) => {
  const { root, launcher, node, env } = await machine(context)
  assert.equal(programWords({ shell: 'sh', env, launcher, node, cwd: join(root, 'my lib'), isRemote: true }), `${node} grapevine.cjs`)
  assert.equal(programWords({ shell: 'sh', env, launcher, node, cwd: '/usr/lib' }), `${node} '${launcher}'`)
})

test('what npm exec put into PATH is gone when the line is pasted', unix, async (context) => {
  const { root, launcher, node, bin, env } = await machine(context)
  await symlink(launcher, join(bin, 'grapevine'))
  assert.equal(programWords({ shell: 'sh', env: { ...env, npm_command: 'exec' }, launcher, node, cwd: root }), `${node} '${launcher}'`)
})

test('started by the package for Python: as that says', () => {
  const env = { GRAPEVINE_COMMAND: 'python -m grapevine', npm_package_name: 'grapevine-rl', npm_lifecycle_event: 'start' }
  assert.equal(programWords({ shell: 'sh', env, launcher: '/x/grapevine.cjs', node: '/x/node', cwd: '/x' }), 'python -m grapevine')
})

test('on Windows npm is npm.cmd, which PowerShell runs as it is typed', () => {
  const started = {
    env: { npm_package_name: 'grapevine-rl', npm_lifecycle_event: 'start' },
    launcher: 'x',
    node: 'x',
    cwd: 'x',
    isRemote: true,
  }
  assert.equal(programWords({ ...started, shell: 'legacy-powershell' }), 'npm.cmd run grapevine --')
  assert.equal(programWords({ ...started, shell: 'cmd' }), 'npm.cmd run grapevine --')
  assert.equal(programWords({ ...started, shell: 'git-bash' }), 'npm run grapevine --')
})

test("on Windows node.exe is found, and the launcher behind npm's grapevine.cmd", async (context) => {
  const { root, launcher, bin, env } = await machine(context)
  const started = { env: { Path: env.PATH }, launcher, node: join(bin, 'node.exe'), cwd: root, isRemote: true }
  const shim = (script: string) =>
    writeFile(
      join(bin, 'grapevine.cmd'),
      `@ECHO off\r\nIF EXIST "%dp0%\\node.exe" (\r\n)\r\ntitle %COMSPEC% & "%_prog%"  "%dp0%\\${script}" %*\r\n`,
    )
  await writeFile(started.node, '')
  await shim('..\\node-22\\node')
  assert.equal(programWords({ ...started, shell: 'cmd' }), 'node "my lib/grapevine.cjs"')
  await shim('..\\my lib\\grapevine.cjs')
  assert.equal(programWords({ ...started, shell: 'cmd' }), 'grapevine')
  assert.equal(programWords({ ...started, shell: 'legacy-powershell' }), 'grapevine.cmd')
})

test('on Windows paths have forward slashes, and PowerShell calls one with spaces by &', unix, () => {
  const started = { env: {}, launcher: 'C:\\gv\\grapevine.cjs', node: 'C:\\Program Files\\nodejs\\node.exe', cwd: '/elsewhere' }
  const line = '"C:/Program Files/nodejs/node.exe" C:/gv/grapevine.cjs'
  for (const shell of ['cmd', 'git-bash'] as const) assert.equal(programWords({ ...started, shell }), line)
  for (const shell of ['powershell', 'legacy-powershell'] as const) assert.equal(programWords({ ...started, shell }), `& ${line}`)
  assert.equal(programWords({ ...started, node: 'C:\\node\\node.exe', shell: 'powershell' }), 'C:/node/node.exe C:/gv/grapevine.cjs')
})
