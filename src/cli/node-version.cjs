/** The Node that the sources are written for. */
const FOR_SOURCES = 26
/** The newest Node on PyPI, on which the wheel and hosts with `--requirements` run the built package. */
const FOR_BUILT_PACKAGE = 24

/**
 * Returns null if this Node can run Grapevine, or else a message that says why not and what to do. This file is plain JavaScript that Node
 * 8 can parse. `fromSource` is true in the source tree, and false in the built package.
 */
module.exports = function refusal(fromSource) {
  const needed = fromSource ? FOR_SOURCES : FOR_BUILT_PACKAGE
  const version = process.versions.node
  if (Number(version.split('.')[0]) >= needed) return null
  return `grapevine needs Node ${needed} or newer and was started by Node ${version}: install a newer Node from https://nodejs.org.`
}
