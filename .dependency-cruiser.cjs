/** The one-way street of src: which folder may import which. `util` and `ports` are open to everyone; everything not listed is forbidden. */
const everyone = ['util', 'ports']
const allowed = {
  util: [],
  ports: [],
  kernels: [],
  wire: [],
  envs: [],
  observe: [],
  average: ['kernels', 'wire'],
  learn: ['kernels', 'envs'],
  store: ['wire'],
  swarm: ['wire'],
  node: ['kernels', 'average', 'learn', 'envs', 'wire', 'store'],
  settings: ['average', 'learn', 'envs', 'wire', 'observe'],
  peer: ['settings', 'average', 'learn', 'envs', 'wire', 'store', 'observe'],
  daemon: ['browser', 'peer', 'settings', 'average', 'learn', 'envs', 'wire', 'store', 'observe', 'swarm', 'node', 'kernels'],
  sim: ['peer', 'settings', 'average', 'learn', 'envs', 'wire', 'observe'],
  browser: ['sim', 'peer', 'settings', 'average', 'learn', 'envs', 'wire', 'store', 'observe', 'swarm', 'node', 'kernels'],
}
/** The rooms of a folder, each with the rooms below it that it may import, and the files beside the rooms that all may import. */
const rooms = {
  peer: {
    beside: [],
    run: [],
    members: ['run'],
    averaging: ['members', 'run'],
    joining: ['averaging', 'members', 'run'],
    sharing: ['joining', 'averaging', 'members', 'run'],
  },
  learn: {
    beside: ['limits', 'state', 'hyperparameters'],
    maths: [],
    networks: ['maths'],
    acting: ['networks', 'maths'],
    replay: ['acting', 'networks', 'maths'],
    sharing: ['replay', 'acting', 'networks', 'maths'],
    policies: ['acting', 'networks', 'maths'],
    algorithms: ['sharing', 'replay', 'acting', 'networks', 'maths'],
  },
}
const folder = (names) => `^src/(${names.join('|')})/`

module.exports = {
  forbidden: [
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
    { name: 'no-unresolved', severity: 'error', from: {}, to: { couldNotResolve: true, pathNot: '^@tensorflow/tfjs-node$' } },
    { name: 'src-stands-alone', severity: 'error', from: { path: '^src/' }, to: { path: '^(test|scripts)/', pathNot: '^scripts/tfjs/' } },
    ...Object.entries(allowed).map(([from, to]) => ({
      name: `${from}-imports-only-${to.join('-') || 'itself'}`,
      severity: 'error',
      from: { path: `^src/${from}/` },
      to: { path: '^src/', pathNot: [folder([from, ...to, ...(from === 'util' ? [] : everyone)])] },
    })),
    ...Object.entries(rooms).flatMap(([house, { beside, ...below }]) =>
      Object.entries(below).map(([room, others]) => ({
        name: `${house}-${room}-imports-only-${others.join('-') || 'itself'}`,
        severity: 'error',
        from: { path: `^src/${house}/${room}/` },
        to: {
          path: `^src/${house}/`,
          pathNot: [`^src/${house}/(${[room, ...others].join('|')})/`, `^src/${house}/(${beside.join('|')})\\.ts$`],
        },
      })),
    ),
    {
      name: 'libp2p-only-in-swarm',
      severity: 'error',
      from: { path: '^src/', pathNot: '^src/(swarm|browser/platform)/' },
      to: { path: 'node_modules/(@?libp2p|@chainsafe|@multiformats)' },
    },
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^src/kernels/assembly' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'node', 'default', 'types'] },
  },
}
