/**
 * Recognises PettingZoo's ids, and gives advice when `--env` names a PettingZoo environment or module that cannot be found. Only the name
 * is examined.
 */
import { flag } from '../../util/advice.ts'

/**
 * The package to import each PettingZoo environment from, by name. Its Atari games are left out, because Gymnasium has games of the same
 * names.
 */
const PACKAGES: readonly (readonly [RegExp, string])[] = [
  [/^simple(_(adversary|crypto|push|reference|speaker_listener|spread|tag|world_comm))?$/, 'mpe2'],
  [/^(cooperative_pong|knights_archers_zombies|pistonball)$/, 'pettingzoo.butterfly'],
  [/^(multiwalker|pursuit|waterworld)$/, 'pettingzoo.sisl'],
  [/^(chess|connect_four|gin_rummy|go|hanabi|leduc_holdem|rps|texas_holdem(_no_limit)?|tictactoe)$/, 'pettingzoo.classic'],
]
const FAMILIES = ['atari', 'butterfly', 'classic', 'mpe', 'sisl']
/** Top-level packages that hold environments with PettingZoo's interface. */
const ROOTS = ['pettingzoo', 'mpe2', 'magent2']
/** The names of the factory functions in PettingZoo's modules. */
const FACTORIES = ['env', 'raw_env', 'parallel_env']

/** Whether an environment id comes from PettingZoo's registry, such as gym:classic/tictactoe-v3. */
export function isPettingZooId(id: string): boolean {
  return FAMILIES.some((family) => id.startsWith(`gym:${family}/`))
}

/**
 * The advice that ends an error about the environment name `words`, or null if the name is not PettingZoo's. Set `guess` to true if no
 * known id resembles the name. A version in PettingZoo's style (`name_v0`) then suffices to take the name for PettingZoo's.
 */
export function pettingZooMeant(words: string, guess: boolean): string | null {
  const given = words.replace(/^gym:/, '').split(/[:./]/)
  const path = given.filter((part, i) => !(i > 0 && FACTORIES.includes(part)))
  const [first = ''] = path
  const [, name, dash, version] = /^([a-z][a-z0-9_]*?)([_-])v(\d+)$/.exec(path.at(-1) ?? '') ?? []
  const known = PACKAGES.find(([names]) => names.test(name ?? path.at(-1) ?? ''))?.[1]
  const isNamed = ROOTS.includes(first.toLowerCase()) || (FAMILIES.includes(first) && path.length > 1)
  const isSure = isNamed || given.at(-1) === 'parallel_env' || (known !== undefined && dash === '_')
  if (!isSure && !(guess && (dash === '_' || known !== undefined))) return null
  const what = `${isSure ? 'it is' : 'it looks like'} an environment of PettingZoo`
  const module = name === undefined ? null : [known ?? packageOf(path.slice(0, -1)), `${name}_v${version}`].filter(Boolean).join('.')
  const factory = known === 'pettingzoo.classic' ? 'env' : 'parallel_env'
  const line = `from ${module ?? (isNamed || path.length === given.length ? 'MODULE' : path.join('.'))} import ${factory}`
  const file = `write the line "${line}" into zoo_env.py, and use ${flag('env', './zoo_env.py')}`
  // A name that begins with gym: has already been tried in Python. The advice always suggests a file too, because older PettingZoo versions
  // have no ids.
  const isUntried = known !== undefined && name !== undefined && !words.startsWith('gym:')
  return isUntried
    ? `${what}, so use ${flag('env', `gym:${name}_v${version}`)}; or ${file}`
    : `${what}, which can be given as a file: ${file}`
}

function packageOf(path: readonly string[]): string {
  return (FAMILIES.includes(path[0] ?? '') ? ['pettingzoo', ...path] : path).join('.')
}
