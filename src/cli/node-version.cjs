/**
 * Returns null if this Node can run Grapevine, or else a message that says why not and what to do. This file is plain JavaScript that Node
 * 8 can parse. `fromSource` is true in the source tree, which needs a Node that runs TypeScript; the built package does not.
 */
module.exports = function refusal(fromSource) {
  /** The lowest supported [major, minor] of each Node release line. Lines newer than the last entry are supported too. */
  const needed = fromSource
    ? [
        [22, 18],
        [23, 6],
        [24, 0],
      ]
    : [[22, 0]]
  const version = process.versions.node
  const found = version.split('.').map(Number)
  const line = needed.find((lowest) => lowest[0] === found[0])
  if (line ? found[1] >= line[1] : found[0] > needed[needed.length - 1][0]) return null
  const wayOut = fromSource
    ? 'start it through npm (npm start, or npm run grapevine -- COMMAND), which uses the Node that npm ci put in node_modules'
    : 'install a newer Node from https://nodejs.org'
  return `grapevine needs Node ${needed[0].join('.')} or newer and was started by Node ${version}: ${wayOut}.`
}
