/**
 * Entry point of every thread when running from the source tree. It installs the cache of type-stripped sources, then imports the module
 * whose URL is its first argument.
 */
'use strict'

require('../strip-cache.cjs')
import(process.argv[2])
