/**
 * Only for the source tree, whose TypeScript Node strips of types anew in every process and thread, which takes a third of its start: loads
 * modules of this tree without types, as they were stripped when they were loaded first. What was stripped lies in node_modules/.cache/grapevine
 * under the SHA-256 of the source and of Node's version, and beside it what V8 has compiled, and where each import of a package leads, which
 * Node looks for in hundreds of folders; where that cannot be written, nothing is kept. Plain JavaScript, because it comes first.
 */
'use strict'

const { createHash } = require('node:crypto')
const { appendFileSync, lstatSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } = require('node:fs')
const { enableCompileCache, registerHooks, stripTypeScriptTypes } = require('node:module')
const { join } = require('node:path')
const { fileURLToPath, pathToFileURL } = require('node:url')
const { threadId } = require('node:worker_threads')

const root = join(__dirname, '../../..')
const rootUrl = pathToFileURL(root).href
const ours = ['src', 'scripts', 'test'].map((folder) => `${rootUrl}/${folder}/`)
const packagesUrl = `${rootUrl}/node_modules/`
/** What examples import by the name that the package has elsewhere. */
const entries = { 'grapevine-rl': `${rootUrl}/src/index.ts`, 'grapevine-rl/policy': `${rootUrl}/src/policy.ts` }
const cache = join(root, 'node_modules', '.cache', 'grapevine')
/** Of a line that is whole. */
const END = '.'
enableCompileCache(join(cache, 'compiled'))

/** Stripping leaves every line and column where it was, so that what is kept is as long as its source. */
function withoutTypes(source) {
  const key = createHash('sha256').update(`${process.version}\n${source}`).digest('hex')
  const path = join(cache, `${key}.js`)
  try {
    const kept = readFileSync(path, 'utf8')
    if (kept.length === source.length) return kept
  } catch {
    // Nobody has loaded it yet.
  }
  const stripped = quietly(() => stripTypeScriptTypes(source))
  try {
    const made = join(cache, `${key}.${process.pid}.${threadId}`)
    mkdirSync(cache, { recursive: true })
    writeFileSync(made, stripped)
    renameSync(made, path)
  } catch {
    // A full disk, or a tree of somebody else: the next process strips again.
  }
  return stripped
}

/** Node warns that stripping by call is experimental. */
function quietly(work) {
  const { emitWarning } = process
  process.emitWarning = () => {}
  try {
    return work()
  } finally {
    process.emitWarning = emitWarning
  }
}

/**
 * Where imports of packages led, a line each: what was asked, the URL found without that of this tree, its format. Holds until npm installs again;
 * undefined where npm did not install, or into another tree that this one links to, whose packages have URLs of that tree.
 */
const resolvedPath = (() => {
  try {
    if (lstatSync(join(root, 'node_modules')).isSymbolicLink()) return undefined
    const { mtimeMs, size } = statSync(join(root, 'node_modules', '.package-lock.json'))
    return join(cache, `resolved-${process.version}-${Math.floor(mtimeMs)}-${size}.tsv`)
  } catch {
    return undefined
  }
})()
const resolved = new Map()
const newlyResolved = []
if (resolvedPath !== undefined) {
  try {
    for (const line of readFileSync(resolvedPath, 'utf8').split('\n')) {
      const [asked, url, format, end] = line.split('\t')
      if (end === END) resolved.set(asked, { url: rootUrl + url, format, shortCircuit: true })
    }
  } catch {
    // Nobody has kept any yet.
  }
  process.once('exit', () => {
    if (newlyResolved.length === 0) return
    try {
      // In one piece, because other processes append to it as well.
      appendFileSync(resolvedPath, newlyResolved.join(''))
    } catch {
      // A full disk, or a tree of somebody else: the next process looks again.
    }
  })
}

/** Where an import between packages, or from this tree into one, leads. */
function resolvePackage(specifier, context, nextResolve) {
  const { parentURL, conditions } = context
  if (specifier.startsWith('node:') || parentURL === undefined || !parentURL.startsWith(`${rootUrl}/`))
    return nextResolve(specifier, context)
  const asked = `${conditions} ${parentURL.slice(rootUrl.length, parentURL.lastIndexOf('/'))} ${specifier}`
  const known = resolved.get(asked)
  if (known !== undefined) return known
  const found = nextResolve(specifier, context)
  if (found.url.startsWith(packagesUrl) && found.format)
    newlyResolved.push(`${asked}\t${found.url.slice(rootUrl.length)}\t${found.format}\t${END}\n`)
  return found
}

const isOurs = (url) => url.endsWith('.ts') && ours.some((folder) => url.startsWith(folder))

/** Strips every file that is not kept yet. Before many processes start, this spares each of them loading Node's stripper. */
exports.keepStripped = (paths) => {
  for (const path of paths) {
    try {
      withoutTypes(readFileSync(path, 'utf8'))
    } catch {
      // Who loads the file is told what is wrong with it.
    }
  }
}

registerHooks({
  /** A relative path names its file outright: no disk need be asked where it leads. */
  resolve(specifier, context, nextResolve) {
    if (specifier in entries) return { url: entries[specifier], format: 'module', shortCircuit: true }
    if (specifier.startsWith('.') && context.parentURL !== undefined && isOurs(context.parentURL)) {
      const { href } = new URL(specifier, context.parentURL)
      if (isOurs(href)) return { url: href, format: 'module', shortCircuit: true }
    }
    return resolvePackage(specifier, context, nextResolve)
  },
  load(url, context, nextLoad) {
    // Of a package only the format is to be found out, and that is known.
    if (context.format === 'module' && url.startsWith(packagesUrl)) {
      return { format: 'module', source: readFileSync(fileURLToPath(url), 'utf8'), shortCircuit: true }
    }
    if (!isOurs(url)) return nextLoad(url, context)
    return { format: 'module', source: withoutTypes(readFileSync(fileURLToPath(url), 'utf8')), shortCircuit: true }
  },
})
