/** The library that translates TypeScript. It is seldom needed and takes a tenth of a second to load, so the package has it in a file of its own. */
'use strict'

module.exports = require('amaro')
