/**
 * Speeds up starting from the source tree; the published package does not use it. Node strips types again in every process and thread,
 * which takes a third of the start-up time. This caches the stripped modules in node_modules/.cache/grapevine, keyed by the SHA-256 of
 * Node's version and the source. The same folder holds V8's compile cache and the resolved paths of package imports, for which Node would
 * search hundreds of folders. If the folder cannot be written, nothing is cached. This file is plain JavaScript because it loads first.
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
/** Maps the published package's names, which the examples import, to the sources. */
const entries = { 'grapevine-rl': `${rootUrl}/src/index.ts`, 'grapevine-rl/policy': `${rootUrl}/src/policy.ts` }
const cache = join(root, 'node_modules', '.cache', 'grapevine')
/** The last field of each line in the cache of resolved imports. It shows that the line is complete. */
const END = '.'
enableCompileCache(join(cache, 'compiled'))

/**
 * Returns the source without types, from the cache if possible. Stripping preserves every position, so a cached file of another length is
 * damaged.
 */
function withoutTypes(source) {
  const key = createHash('sha256').update(`${process.version}\n${source}`).digest('hex')
  const path = join(cache, `${key}.js`)
  try {
    const kept = readFileSync(path, 'utf8')
    if (kept.length === source.length) return kept
  } catch {
    // Not cached yet.
  }
  const stripped = quietly(() => stripTypeScriptTypes(source))
  try {
    const made = join(cache, `${key}.${process.pid}.${threadId}`)
    mkdirSync(cache, { recursive: true })
    writeFileSync(made, stripped)
    renameSync(made, path)
  } catch {
    // The disk is full or the tree is read-only. The next process will strip the file again.
  }
  return stripped
}

/** Runs `work` without Node's warning that `stripTypeScriptTypes` is experimental. */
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
 * The cache file of resolved package imports. Each line holds the request, the URL relative to this tree, and the module format. The file
 * is valid until the next npm install. The path is undefined if npm has not installed here, or if node_modules is a link to another tree,
 * whose packages have different URLs.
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
    // There is no cache file yet.
  }
  process.once('exit', () => {
    if (newlyResolved.length === 0) return
    try {
      // Append in a single write, because other processes append to the same file.
      appendFileSync(resolvedPath, newlyResolved.join(''))
    } catch {
      // The disk is full or the tree is read-only. The next process will resolve the imports again.
    }
  })
}

/** Resolves an import of a package, from this tree or from another package, using the cache. */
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

/** Fills the cache for the given files. Doing so before many processes start saves each of them from loading Node's type stripper. */
exports.keepStripped = (paths) => {
  for (const path of paths) {
    try {
      withoutTypes(readFileSync(path, 'utf8'))
    } catch {
      // The error is reported when the file is really loaded.
    }
  }
}

registerHooks({
  /** Our relative imports include the extension, so they resolve without touching the disk. */
  resolve(specifier, context, nextResolve) {
    if (specifier in entries) return { url: entries[specifier], format: 'module', shortCircuit: true }
    if (specifier.startsWith('.') && context.parentURL !== undefined && isOurs(context.parentURL)) {
      const { href } = new URL(specifier, context.parentURL)
      if (isOurs(href)) return { url: href, format: 'module', shortCircuit: true }
    }
    return resolvePackage(specifier, context, nextResolve)
  },
  load(url, context, nextLoad) {
    // Node's loader would only add finding the format of this package file, which is already known.
    if (context.format === 'module' && url.startsWith(packagesUrl)) {
      return { format: 'module', source: readFileSync(fileURLToPath(url), 'utf8'), shortCircuit: true }
    }
    if (!isOurs(url)) return nextLoad(url, context)
    return { format: 'module', source: withoutTypes(readFileSync(fileURLToPath(url), 'utf8')), shortCircuit: true }
  },
})
