#!/usr/bin/env node
/**
 * The `grapevine` command. A Node that is too old must get a clear message instead of a syntax error. So this file is plain JavaScript that
 * Node 8 can parse, and it loads nothing of Grapevine until it has checked the version. An npm install from a git URL contains this
 * file, and the built package in dist.
 *
 * The exit code is 2 if Node is too old or `ulimit -v` is too low, and otherwise what `main(arguments, takeOver)` resolves to. Ctrl-C while
 * a daemon is still loading exits with 0, because there is nothing to clean up yet. `main` calls `takeOver` once the daemon handles signals
 * itself.
 */

// Without a listener, SIGUSR1 opens Node's debugger to every user of this machine.
process.on('SIGUSR1', () => {})

const main = ['./main.ts', './main.js', '../../dist/lib/cli/main.js'].reduce((found, file) => found || resolved(file), undefined)
const fromSource = /\.ts$/.test(main)

function resolved(file) {
  try {
    return require.resolve(file)
  } catch (_) {
    return undefined
  }
}

function leaveOnSignals() {
  const signals = ['SIGINT', 'SIGTERM', 'SIGBREAK', 'SIGUSR1', 'SIGUSR2']
  const leave = () => process.exit(0)
  // A process whose output is redirected keeps running when its terminal closes.
  const hangUp = () => process.stdout.isTTY && leave()
  for (const signal of signals) process.on(signal, leave)
  process.on('SIGHUP', hangUp)
  return () => {
    for (const signal of signals) process.removeListener(signal, leave)
    process.removeListener('SIGHUP', hangUp)
  }
}

/**
 * Keeps V8's compiled code for the next command, which saves each thread a third of its start. Node's own place for it is the temporary
 * folder, where another user could leave code. The variable reaches the threads.
 */
function cacheCompiledCode() {
  const { join } = require('node:path')
  const home = process.env.HOME || process.env.USERPROFILE
  const own = home && join(home, '.grapevine')
  if (process.env.NODE_COMPILE_CACHE !== undefined || !own || !require('node:fs').existsSync(own)) return
  process.env.NODE_COMPILE_CACHE = join(own, '.compiled')
  require('node:module').enableCompileCache(process.env.NODE_COMPILE_CACHE)
}

function run() {
  const commandLine = process.argv.slice(2)
  const takeOver = commandLine[0] === 'start' || commandLine[0] === 'join' ? leaveOnSignals() : () => {}
  if (fromSource) require('../platform/node/strip-cache.cjs')
  else cacheCompiledCode()
  // Node 8 treats `import()` as a syntax error, so it is hidden in a string until the version has been checked.
  const load = new Function('specifier', 'return import(specifier)')
  const { pathToFileURL } = require('node:url')
  return load(pathToFileURL(main).href).then((cli) => cli.main(commandLine, takeOver))
}

const refusal = require('./node-version.cjs')(fromSource) || require('./address-limit.cjs')(true)
if (refusal === null) {
  run().then(
    (code) => {
      process.exitCode = code
    },
    (error) => {
      process.stderr.write(`grapevine failed: ${error instanceof Error ? error.stack : error}\n`)
      process.exitCode = 1
    },
  )
} else {
  process.stderr.write(`${refusal}\n`)
  process.exitCode = 2
}
