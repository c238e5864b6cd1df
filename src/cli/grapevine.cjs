#!/usr/bin/env node
/**
 * The command. A Node that is too old must get a sentence instead of a syntax error, so this file is plain JavaScript that Node 8 can
 * parse, and loads nothing of Grapevine before the version is known to do. The source tree needs a Node that runs TypeScript by itself;
 * the built package does not. What npm makes of a git URL has this file and, in dist, the built package. Exits 2 where Node is too old or `ulimit -v` too low, else with
 * the number that `main(arguments, takeOver)` resolves to, or 0 on Ctrl-C while a daemon is being loaded: there is nothing to put away yet.
 * `takeOver` is called when the daemon sees to signals itself.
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

/** Node 23.6 to 24.2 warn that they strip types; every other warning passes. */
function hideTypeStrippingWarning() {
  const emitWarning = process.emitWarning
  process.emitWarning = (warning, ...rest) => {
    if (!String(warning).startsWith('Type Stripping is an experimental feature')) emitWarning.call(process, warning, ...rest)
  }
}

function leaveOnSignals() {
  const signals = ['SIGINT', 'SIGTERM', 'SIGBREAK', 'SIGUSR1', 'SIGUSR2']
  const leave = () => process.exit(0)
  // What writes to no terminal outlives the one that it was started from.
  const hangUp = () => process.stdout.isTTY && leave()
  for (const signal of signals) process.on(signal, leave)
  process.on('SIGHUP', hangUp)
  return () => {
    for (const signal of signals) process.removeListener(signal, leave)
    process.removeListener('SIGHUP', hangUp)
  }
}

function run() {
  const commandLine = process.argv.slice(2)
  const takeOver = commandLine[0] === 'start' || commandLine[0] === 'join' ? leaveOnSignals() : () => {}
  if (fromSource) {
    hideTypeStrippingWarning()
    require('../platform/node/strip-cache.cjs')
  }
  // Node 8 takes `import()` for a syntax error, so it is parsed only here.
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
