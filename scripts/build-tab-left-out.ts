/** The files that the tab's bundle holds less of than a daemon, or nothing. */
import { readFileSync } from 'node:fs'
import type { Plugin } from 'esbuild'
import { DEFAULT_ALGORITHM } from '../src/learn/algorithms/registry.ts'

/** The fields of definitions and their hyperparameters that no tab reads. It plans no network and has no actor threads. */
const UNREAD =
  /\b(?:(?:about|sb3|cleanRl):\s*(?:'[^']*'|"[^"]*")|statistics: \[[^:]*\]|unmatched: \w+|search: SEARCH|network: \w+|mutable: true|loadActor: .*),?/g

/** Methods and statements that only a search reaches. */
const SEARCH_ONLY =
  /^ {2}(?:tune|search)\(.*\{\n(?: {4}.*\n)+ {2}\}$|^ +(?:(?:\.\.\.|await )?this\.(?:population|search)\?|\.\.\.\((?:this\.population|manifest\.search) &&|if \(this\.search !== null\)|core\.population|environments\.push).*$/gm

function withoutHelp(text: string): string {
  return text.replace(UNREAD, '')
}

/** A part for each algorithm would cut what they share into many small files, which compress badly. So the default one comes at once, and the others together. */
function withOneLazyPart(definition: string): string {
  const loading = "await import('./algorithm.ts')"
  return definition.includes(`id: '${DEFAULT_ALGORITHM}'`)
    ? `import * as atOnce from './algorithm.ts'\n${definition.replace(loading, 'atOnce')}`
    : definition.replace(loading, "await import('other-algorithms')")
}

/** What libraries bring and no tab uses: files, and what is left of them. */
const LEFT_OUT: readonly [RegExp, string | ((text: string) => string)][] = [
  // Identities of kinds that Grapevine has none of, and numbers written in emoji.
  [/@libp2p\/crypto\/dist\/src\/keys\/(rsa|ecdsa|secp256k1)\/|multiformats\/dist\/src\/bases\/base256emoji/, ''],
  // A tab has no addresses of its own to look after.
  [/@libp2p\/utils\/dist\/src\/private-ip\.js$/, 'export const isPrivateIp = () => true'],
  [
    /@libp2p\/utils\/dist\/src\/filters\/index\.js$/,
    'export const createScalableCuckooFilter = () => ({ add: () => true, has: () => false, remove: () => false })',
  ],
  [
    /libp2p\/dist\/src\/address-manager\/(dns-mappings|ip-mappings|observed-addresses)\.js$/,
    `class None { getAll() { return [] } has() { return false } add() {} remove() {} removePrefixed() {} }
    export { None as DNSMappings, None as IPMappings, None as ObservedAddresses }`,
  ],
  // It dials addresses of machines alone.
  [/libp2p\/dist\/src\/connection-manager\/resolvers\/dnsaddr\.js$/, 'export const dnsaddrResolver = { canResolve: () => false }'],
  // It knows itself where its WebSockets lead (src/platform/browser/substitutes/swarm/transport.ts).
  [/@multiformats\/multiaddr-to-uri\/dist\/src\/index\.js$/, 'export const multiaddrToUri = undefined'],
  // It has no ulimit.
  [/src\/util\/threads\/address-space\.ts$/, 'export const spareAddresses = () => 1 / 0, overAddressLimit = () => null'],
  // Help is shown on command lines.
  [/src\/learn\/algorithms\/(rules|\w+\/hyperparameters)\.ts$/, withoutHelp],
  [/src\/learn\/algorithms\/\w+\/definition\.ts$/, (text) => withOneLazyPart(withoutHelp(text))],
  // A tab joins runs and creates none, so it needs no presets.
  [/src\/learn\/algorithms\/\w+\/presets\.json$/, '{}'],
  // Grapevine walks through no network at random, and listens for silence itself (src/swarm/links/silence.ts).
  [/libp2p\/dist\/src\/random-walk\.js$/, 'export class RandomWalk {}'],
  [/libp2p\/dist\/src\/connection-monitor\.js$/, 'export class ConnectionMonitor {}'],
  // It tags no peer to be kept and redials by itself (src/peer/membership/redial.ts), and routes neither content nor peers.
  [/libp2p\/dist\/src\/connection-manager\/reconnect-queue\.js$/, 'export class ReconnectQueue {}'],
  [/libp2p\/dist\/src\/content-routing\.js$/, 'export class CompoundContentRouting {}'],
  [
    /libp2p\/dist\/src\/peer-routing\.js$/,
    "import { NoPeerRoutersError } from './errors.js'; export class DefaultPeerRouting { findPeer() { throw new NoPeerRoutersError() } }",
  ],
  // Its scores are constants, which every daemon validates.
  [
    /gossipsub\/dist\/src\/score\/peer-score-params\.js$/,
    (text) => text.replace(/export function validatePeerScoreParams\(.*/s, 'export const validatePeerScoreParams = () => {}'),
  ],
  // It has the built-in environments alone, and nobody types their names there.
  [/src\/envs\/singles\/mended-vector\.ts$/, 'export const mendedVector = null'],
  [/src\/envs\/singles\/mending\.ts$/, 'export const mended = (make) => make()'],
  [
    /src\/peer\/joining\/same-environment\.ts$/,
    `export const environmentFault = ({ environment: { id, version, files } }, here) =>
      files?.included ? 'it includes files, and a browser tab reads none'
      : version === here.version ? null : 'environment ' + id + ' is version ' + version + ' there and ' + here.version + ' here'`,
  ],
  [/src\/envs\/pettingzoo-names\.ts$/, 'export const pettingZooMeant = () => null'],
  // None of those has an info.
  [/src\/envs\/infos\/read\.ts$/, 'export const readInfo = () => {}'],
  [/src\/envs\/infos\/table\.ts$/, 'export const InfoTable = null, infoTableBytes = () => 0'],
  [/src\/envs\/infos\/metrics\.ts$/, 'export const infoMetrics = () => {}, infoStatistics = infoMetrics'],
  // No training loop starts it, so all that is left is the refusal of a run that needs one.
  [
    /src\/peer\/joining\/program-run\.ts$/,
    (text) => `import { GrapevineError } from '../../util/errors.ts'
      export const programRun = null, checkProgram = ({ program }) => { throw noProgram(program.task) }
      ${text.slice(text.indexOf('function noProgram'))}`,
  ],
  // It takes no part in a search.
  [/src\/learn\/search\/ranges\.ts$/, "export const spaceFaults = () => ['a browser tab cannot search; join with grapevine join']"],
  [/src\/(learn\/(learner|algorithms\/(update|ppo\/algorithm))|peer\/(peer|run\/run))\.ts$/, (text) => text.replace(SEARCH_ONLY, '')],
  // It makes no evaluations during training.
  [/src\/peer\/evaluations\.ts$/, 'export const Evaluations = null'],
  [/src\/learn\/evaluate\/replica-evaluation\.ts$/, 'export const InlineEvaluator = null'],
  // It has no command line, and keeps no run that a command could resume.
  [
    /src\/settings\/machines\/commands\.ts$/,
    "export const againWith = () => 'join it with grapevine join', resumeCommand = () => '', successorCommand = resumeCommand",
  ],
  // A malformed manifest is refused with the field's name and zod's short reason.
  [/zod\/v4\/locales\/en\.js$/, 'export default () => ({})'],
  // Nobody scrapes the metrics of its gossip.
  [/gossipsub\/dist\/src\/score\/scoreMetrics\.js$/, 'export const computeAllPeersScoreWeights = () => null'],
  [/gossipsub\/dist\/src\/metrics\.js$/, (text) => text.replace(/export function getMetrics\(.*/s, 'export const getMetrics = () => null')],
  // Nor reads the log of libp2p: where nothing is done with the result, a call that is marked as pure goes with its texts.
  [
    /node_modules\/(libp2p|@libp2p|@chainsafe)\/.*\.js$/,
    (text) => text.replace(/^ *(?:[\w#]+\??\.)*log(?:\??\.(?:error|trace))?\(/gm, '/* @__PURE__ */ $&'),
  ],
]

/** esbuild gives paths with the system's separator, so a `/` of the patterns above stands for either. */
export const FILTERS = LEFT_OUT.map(([path, left]) => ({ filter: new RegExp(path.source.replaceAll('\\/', '[\\\\/]')), left }))

export const leftOut: Plugin = {
  name: 'left out',
  setup({ onLoad }) {
    for (const { filter, left } of FILTERS) {
      onLoad({ filter }, ({ path }) => ({
        contents: typeof left === 'string' ? left : left(readFileSync(path, 'utf8')),
        loader: 'default',
      }))
    }
  },
}
