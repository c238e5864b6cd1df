/**
 * What `@tensorflow/tfjs` means in a clone: core, layers and the CPU backend, as in the built package. The umbrella package would add 200 MB
 * (WebGL, the converter, datasets, builds for browsers) that nothing here uses.
 */
'use strict'

const { existsSync, mkdirSync, renameSync, writeFileSync } = require('node:fs')
const { dirname, join } = require('node:path')
const { threadId } = require('node:worker_threads')

module.exports = {
  ...require('@tensorflow/tfjs-core'),
  ...require('@tensorflow/tfjs-layers'),
  ...require('@tensorflow/tfjs-backend-cpu'),
}

// Methods of tensors, such as `a.mul(b)`. Core ships them only as modules that Node cannot load, so they are bundled on first use.
const methods = join(__dirname, `../../node_modules/.cache/tfjs-methods-${module.exports.version_core}.cjs`)
if (!existsSync(methods)) {
  const { outputFiles } = require('esbuild').buildSync({
    entryPoints: [require.resolve('@tensorflow/tfjs-core/dist/public/chained_ops/register_all_chained_ops.js')],
    bundle: true,
    platform: 'node',
    write: false,
  })
  // Written beside its place and moved there, so that another process never reads half a file.
  const draft = `${methods}.${process.pid}.${threadId}`
  mkdirSync(dirname(methods), { recursive: true })
  writeFileSync(draft, outputFiles[0].text)
  renameSync(draft, methods)
}
require(methods)
