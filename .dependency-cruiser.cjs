/** The one-way street of src: which folder may import which. `util` and `ports` are open to everyone; everything not listed is forbidden. */
const everyone = ['util', 'ports']
const core = ['average', 'cooperation', 'learn', 'engines', 'envs', 'wire']
/** What a daemon is made of. */
const belowDaemon = [...core, 'peer', 'settings', 'policies', 'saved', 'store', 'observe', 'network', 'platform']
const allowed = {
  util: [],
  ports: [],
  wire: [],
  envs: [],
  observe: [],
  average: ['engines/wasm/kernels', 'wire', 'learn/algorithms/registry.ts'],
  engines: [],
  learn: ['engines', 'envs'],
  cooperation: ['average', 'learn', 'wire', 'envs/identity/source.ts', 'observe/events.ts'],
  policies: ['learn', 'engines', 'envs', 'wire', 'store'],
  saved: ['learn', 'engines', 'envs', 'wire', 'store', 'policies', 'platform/node'],
  store: ['wire'],
  network: ['wire', 'store/formats'],
  settings: [...core, 'observe'],
  peer: [...core, 'settings', 'store', 'observe'],
  'platform/inline': [...core, 'store'],
  'platform/node': [...core, 'peer/joining', 'policies', 'store', 'platform/inline'],
  'platform/browser': [...core, 'peer', 'settings', 'policies', 'store', 'observe', 'network', 'platform'],
  daemon: belowDaemon,
  launch: [...core, 'daemon', 'settings', 'store', 'observe', 'platform/node'],
  session: [...belowDaemon, 'daemon', 'launch', 'sim/options.ts', 'sim/memory.ts'],
  cli: [...belowDaemon, 'daemon', 'launch', 'session', 'sim'],
  library: [...belowDaemon, 'daemon', 'launch', 'session', 'sim', 'policy.ts', 'read-policy.ts'],
  sim: [...core, 'peer', 'settings', 'observe', 'platform/inline'],
}
/** The rooms of a folder, each with the rooms below it that it may import, and the files beside the rooms that all may import. */
const rooms = {
  peer: {
    beside: ['way'],
    run: [],
    membership: ['run'],
    ledger: ['membership', 'run'],
    sharing: ['membership', 'run'],
    gossip: ['membership', 'run'],
    group: ['gossip', 'membership', 'run'],
    gradients: ['group', 'gossip', 'membership', 'run'],
    joining: ['gossip', 'membership', 'run'],
    search: ['joining', 'membership', 'run'],
  },
  envs: {
    beside: [],
    contract: [],
    builtin: ['contract'],
    wrappers: ['contract'],
    contents: ['wrappers', 'contract'],
    identity: ['builtin', 'contract'],
    host: ['identity', 'contract'],
    javascript: ['host', 'identity', 'contract'],
    python: ['host', 'identity', 'contents', 'contract'],
    'registry.ts': ['javascript', 'python', 'host', 'identity', 'wrappers', 'builtin', 'contract'],
    'placement.ts': ['registry.ts', 'host', 'identity', 'contract'],
    loading: ['registry.ts', 'javascript', 'python', 'host', 'identity', 'contract'],
    rehearsal: ['placement.ts', 'registry.ts', 'javascript', 'python', 'host', 'identity', 'contents', 'wrappers', 'contract'],
  },
  learn: {
    beside: ['limits', 'state'],
    maths: [],
    networks: ['maths'],
    sizes: [],
    frames: [],
    collect: ['networks', 'sizes', 'maths', 'frames'],
    replay: ['collect', 'networks', 'maths', 'frames'],
    sharing: ['replay', 'collect', 'networks', 'maths', 'frames'],
    evaluate: ['collect', 'networks', 'maths'],
    algorithms: ['sharing', 'replay', 'collect', 'networks', 'sizes', 'maths', 'frames'],
  },
}
const folder = (names) => `^src/(${names.join('|')})(/|$)`

module.exports = {
  forbidden: [
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
    { name: 'no-unresolved', severity: 'error', from: {}, to: { couldNotResolve: true, pathNot: '^@tensorflow/tfjs-node$' } },
    { name: 'src-stands-alone', severity: 'error', from: { path: '^src/' }, to: { path: '^(test|scripts)/', pathNot: '^scripts/tfjs/' } },
    { name: 'nothing-imports-cli', severity: 'error', from: { path: '^src/', pathNot: '^src/cli/' }, to: { path: '^src/cli/' } },
    ...Object.entries(allowed).map(([from, to]) => ({
      name: `${from}-imports-only-${to.join('-') || 'itself'}`,
      severity: 'error',
      from: { path: `^src/${from}/` },
      to: { path: '^src/', pathNot: [folder([from, ...to, ...everyone])] },
    })),
    ...Object.entries(rooms).flatMap(([house, { beside, ...below }]) =>
      Object.entries(below).map(([room, others]) => ({
        name: `${house}-${room}-imports-only-${others.join('-') || 'itself'}`,
        severity: 'error',
        from: { path: `^src/${house}/${room}(/|$)` },
        to: {
          path: `^src/${house}/`,
          pathNot: [`^src/${house}/(${[room, ...others].join('|')})(/|$)`, `^src/${house}/(${beside.join('|')})\\.ts$`],
        },
      })),
    ),
    {
      name: 'libp2p-only-in-network',
      severity: 'error',
      from: { path: '^src/', pathNot: '^src/(network/|platform/browser/substitutes/|util/addresses/ip\\.ts)' },
      to: { path: 'node_modules/(@?libp2p|@chainsafe|@multiformats)' },
    },
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^src/(engines/wasm/kernels/assembly|platform/browser/built)' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'node', 'default', 'types'] },
  },
}
