/** Which shell the user has, and words quoted for it. The forms for cmd and PowerShell are those that Wine's cmd and PowerShell 7 read back rightly. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { quoted } from '../../src/util/shell/quoted.ts'
import { type Shell, userShell } from '../../src/util/shell/user-shell.ts'

const ON_WINDOWS: readonly Shell[] = ['cmd', 'powershell', 'legacy-powershell', 'git-bash']

const BARE = ['grapevine:AgD_x-1', '/ip4/127.0.0.1/tcp/4001', 'env.size=0.4..0.9', 'C:/runs/a']
const IN_DOUBLE_QUOTES = ['.\\my_env.py', 'C:\\my runs\\a', 'a,b:4', '@x', 'env.port={index+5000}', "it's (ü); #1", '-a.b', '~/*']
/** The word; for cmd; for PowerShell 7. */
const SPECIAL = [
  ['', '""', "''"],
  ['$HOME`', '"$HOME`"', "'$HOME`'"],
  ["a&b's ‘c", `"a&b's ‘c"`, "'a&b''s ‘‘c'"],
  ['env.map=["S F","G"]', '"env.map=[""S F"",""G""]"', `'env.map=["S F","G"]'`],
  ['a\\"b', '"a\\\\""b"', `'a\\"b'`],
  ['my run\\', '"my run\\\\"', "'my run\\'"],
  ['\\\\host\\share', '"\\\\host\\share"', "'\\\\host\\share'"],
  ['a%PATH%b', '"a"%"PATH"%"b"', "'a%PATH%b'"],
] as const

test('the shell is known by what it leaves in the environment', () => {
  const system = [
    'C:\\Program Files\\WindowsPowerShell\\Modules',
    'C:\\Program Files (x86)\\Microsoft SQL Server\\150\\Tools\\PowerShell\\Modules\\',
  ].join(';')
  const five = { PSModulePath: `C:\\Users\\a\\OneDrive\\Dokumente\\WindowsPowerShell\\Modules;${system}` }
  const seven = { PSModulePath: `C:\\Users\\a\\Documents\\PowerShell\\Modules;c:\\program files\\powershell\\7\\Modules;${system}` }
  const npm = { npm_package_name: 'grapevine-rl', npm_lifecycle_event: 'start', PROMPT: '$P$G' }
  for (const [env, shell] of [
    [{}, 'cmd'],
    [{ PSModulePath: system, PROMPT: '$P$G' }, 'cmd'],
    [five, 'legacy-powershell'],
    [{ ...five, ...npm }, 'legacy-powershell'],
    [{ PSModulePath: system, PATHEXT: '.EXE;.CMD;.CPL' }, 'legacy-powershell'],
    [seven, 'powershell'],
    [{ PSMODULEPATH: seven.PSModulePath }, 'powershell'],
    [{ ...seven, ...npm }, 'legacy-powershell'],
    [{ ...seven, ...npm, MSYSTEM: 'MINGW64' }, 'git-bash'],
    [{ SHELL: '/bin/bash' }, 'git-bash'],
  ] as const)
    assert.equal(userShell('win32', env), shell, JSON.stringify(env))
  assert.equal(userShell('darwin', seven), 'sh')
})

test("a word has one form for all of Windows' shells, where there is one", () => {
  for (const shell of ON_WINDOWS) {
    for (const word of BARE) assert.equal(quoted(word, shell), word)
    for (const word of IN_DOUBLE_QUOTES) assert.equal(quoted(word, shell), `"${word}"`)
  }
})

test('the others are quoted for the one shell', () => {
  for (const [word, cmd, powershell] of SPECIAL) assert.deepEqual([quoted(word, 'cmd'), quoted(word, 'powershell')], [cmd, powershell])
  // It hands on what is in its quotes as a part of the command line.
  assert.equal(quoted('env.map=["S F","G"]', 'legacy-powershell'), `'"env.map=[""S F"",""G""]"'`)
  assert.equal(quoted("a&b's", 'legacy-powershell'), `'"a&b''s"'`)
})

test('bash reads every word back', { skip: process.platform === 'win32' }, () => {
  const words = [...BARE, ...IN_DOUBLE_QUOTES, ...SPECIAL.map(([word]) => word)]
  for (const shell of ['sh', 'git-bash'] as const) {
    const read = execFileSync('bash', ['-c', `printf '%s\\n' ${words.map((word) => quoted(word, shell)).join(' ')}`], { encoding: 'utf8' })
    assert.deepEqual(read.split('\n').slice(0, -1), words)
  }
})

test('a word with control characters is printable, and the shell reads it back', { skip: process.platform === 'win32' }, () => {
  const word = 'a\u001b[2J\'"%s\\n!\n\t\r\u007f\u009b1'
  for (const [shell, text] of [
    ['sh', word],
    ['bash', `${word}\n`],
  ] as const) {
    assert.doesNotMatch(quoted(text, 'sh'), /\p{Cc}/u)
    assert.equal(execFileSync(shell, ['-c', `printf %s ${quoted(text, 'sh')}`], { encoding: 'utf8' }), text)
  }
  assert.equal(quoted('a\u001bb', 'powershell'), "('a' + [char]27 + 'b')")
})
