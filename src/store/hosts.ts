/**
 * What a launcher (a peer that starts other peers with `--hosts`) stores about those hosts, in its data folder's `swarm/RUN/hosts/`: a JSON
 * file with each host's last status, and the files fetched from each peer. Any command may write these files, even while a daemon is
 * running. An unreadable file counts as absent.
 */
import * as z from 'zod/mini'
import type { HostPeer, HostRow } from '../ports/hosts.ts'
import type { HeldLedger } from '../ports/ledger.ts'
import type { Storage } from '../ports/storage.ts'
import { parsedJson } from '../util/json.ts'
import { readLedger } from '../wire/ledger/encoding.ts'
import type { Checkpoint } from './checkpoint-file.ts'
import { readCheckpoint } from './checkpoints.ts'
import { digitsOf } from './numbered-files.ts'
import { startSchema } from './start-comparison.ts'

/**
 * The endings of the fetched files. `policy` is a peer's best policy (see swarm-policies.ts), and `newest` is its last checkpoint without
 * the replay buffer.
 */
const ENDINGS = { policy: 'safetensors', newest: 'newest.safetensors', record: 'jsonl' } as const

/**
 * The kinds of advice that a launcher stores. `restart` is a text that says how the run's hosts are restarted. `restart-parts` holds the
 * same as JSON, from which a text without some hosts can be made. `export` holds the flags with which `grapevine export` finds the run's
 * environment.
 */
type Advice = 'restart' | 'restart-parts' | 'export'

const [text, number] = [z.nullable(z.string()), z.nullable(z.number())]

const flag = z.nullable(z.boolean())

const stuck = z.object({ action: z.number(), bound: z.enum(['lower', 'upper']) })

const findings = z.object({
  ...{ hiddenState: z.boolean(), stuck, quits: z.boolean(), endsEarly: z.object({ length: z.number(), randomLength: z.number() }) },
  ...{
    narrowWin: z.boolean(),
    likeConstant: z.boolean(),
    loops: z.boolean(),
    actionsMatter: z.boolean(),
    suggestedAlgorithm: z.string().check(z.regex(/^[a-z0-9]{1,16}$/)),
  },
  ...{ randomSuccessRate: z.number(), truncationsVary: z.boolean(), staysEnded: z.boolean(), rarelySucceeds: z.boolean() },
})

const summaryFields = {
  findings: z.optional(z.partial(findings)),
  start: z.optional(startSchema),
  ...{ successRate: z.optional(z.number()), opponent: z.optional(z.string()), exploitability: z.optional(z.number()) },
  ...{ source: z.enum(['evaluation', 'training']), mean: number, std: number, episodes: z.number(), steps: z.number(), reason: text },
  ...{ randomMean: number, constantMean: number, learned: flag, improving: flag, lines: z.array(z.string()) },
  ...{ trainingMean: z.optional(number), inEvalEnv: z.optional(z.boolean()), peerSteps: z.optional(z.array(z.number())) },
  ...{ cutEpisodes: z.optional(z.number()), sampled: z.optional(z.boolean()), version: z.optional(z.number()) },
  ...{ seconds: z.optional(z.number()), aloneStepsPerSecond: z.optional(z.number()) },
}

const summarySchema = z.object({ ...summaryFields, last: z.optional(z.object(summaryFields)) })

export const hostPeersSchema = z.array(
  z.object({
    name: z.string().check(z.regex(/^\P{C}*$/u)),
    folder: z.string(),
    id: z.nullable(z.string().check(z.regex(/^\w+$/))),
    state: z.enum(['starting', 'running', 'frozen', 'stopped', 'failed']),
    steps: z.number(),
    returnMean: number,
    cause: text,
    exceptions: z.array(z.object({ message: z.string(), traceback: text })),
    summary: z.optional(summarySchema),
    givenBack: z.optional(z.boolean()),
  }),
)

const schema = z.object({
  host: z.looseObject({ name: z.string(), peers: z.number() }),
  peers: hostPeersSchema,
  failure: text,
  askedAtUnixSeconds: number,
  fetchedAtUnixSeconds: number,
  clockAheadSeconds: z.number(),
  isFinal: z.boolean(),
})

export interface KnownHost {
  /** The host's entry in `--hosts`. */
  readonly host: { readonly name: string; readonly peers: number }
  readonly peers: readonly HostPeer[]
  /** Why the most recent launcher could not start peers on this host. */
  readonly failure: string | null
  /**
   * When the host was last queried, by this machine's clock, or null if it never was. `fetchedAtUnixSeconds` is the same for fetching its
   * files.
   */
  readonly askedAtUnixSeconds: number | null
  readonly fetchedAtUnixSeconds: number | null
  readonly clockAheadSeconds: number
  /** True if no peer is running on the host, and all its results have been fetched. */
  readonly isFinal: boolean
}

export function unaskedHost(host: KnownHost['host']): KnownHost {
  return { host, peers: [], failure: null, askedAtUnixSeconds: null, fetchedAtUnixSeconds: null, clockAheadSeconds: 0, isFinal: false }
}

/** Loads what is stored about each host of a run. `run` is the run's id in hex, or its first digits as used in file names. */
export async function loadHosts(storage: Storage, run: string): Promise<KnownHost[]> {
  const hosts: KnownHost[] = []
  for (const name of await storage.list(folderOf(run))) {
    if (!name.endsWith('.json')) continue
    const { data: host } = schema.safeParse(parsedJson(await storage.read(`${folderOf(run)}/${name}`)))
    // A damaged file is skipped. The host's next status replaces it.
    if (host !== undefined) hosts.push(host)
  }
  return hosts
}

/** Stores what is known about a host. `owner` is a name for the host that is safe to use as a file name. */
export function saveHost(storage: Storage, run: string, owner: string, known: KnownHost): Promise<void> {
  return storage.write(`${folderOf(run)}/${owner}.json`, new TextEncoder().encode(`${JSON.stringify(known, null, 2)}\n`))
}

/** Stores advice for later commands, which run without the launcher and so do not have its settings. */
export function saveAdvice(storage: Storage, run: string, kind: Advice, text: string): Promise<void> {
  return storage.write(`${folderOf(run)}/${kind}.txt`, new TextEncoder().encode(`${text}\n`))
}

/** The stored advice of this kind, or null if there is none. */
export async function loadAdvice(storage: Storage, run: string, kind: Advice): Promise<string | null> {
  const bytes = await storage.read(`${folderOf(run)}/${kind}.txt`)
  return bytes && new TextDecoder().decode(bytes).trim()
}

/**
 * The name of the empty file that marks a host as "given back", that is, removed from the run with `stop --host`. The file exists until a
 * launcher is given that host again. The mark is not part of the host's status file, because a running launcher overwrites that file.
 */
export function givenBackName(run: string, owner: string): string {
  return `${folderOf(run)}/${owner}.given-back`
}

/** The file with the ledger of a host's peers, as it was when the host was last asked. */
export function hostLedgerName(run: string, owner: string): string {
  return `${folderOf(run)}/${owner}.ledger`
}

/** The ledgers that have been fetched from the run's hosts. */
export async function fetchedLedgers(storage: Storage, run: string): Promise<HeldLedger[]> {
  const names = (await storage.list(folderOf(run))).filter((name) => name.endsWith('.ledger'))
  const ledgers = await Promise.all(names.map(async (name) => readLedger(await storage.read(`${folderOf(run)}/${name}`))))
  return ledgers.filter((held) => held !== null)
}

export function fetchedName(run: string, peer: string, kind: keyof typeof ENDINGS): string {
  return `${folderOf(run)}/${peer}.${ENDINGS[kind]}`
}

/** The launched peers that have joined the run, each with its host in the field `on`. */
export async function launchedPeers(storage: Storage, run: string): Promise<(HostPeer & { id: string; on: KnownHost })[]> {
  return (await loadHosts(storage, run)).flatMap((on) => on.peers.flatMap(({ id, ...peer }) => (id === null ? [] : { ...peer, id, on })))
}

export async function launchedRows(storage: Storage, run: string): Promise<HostRow[]> {
  return (await loadHosts(storage, run)).flatMap(rowsOfHost)
}

export function rowsOfHost({ host, peers, failure }: KnownHost): HostRow[] {
  return [
    ...(failure === null ? [] : [{ name: host.name, id: null, state: 'failed' as const, cause: failure }]),
    ...peers.map(({ folder: _, exceptions: __, cause, ...row }) => ({ ...row, cause: cause ?? undefined })),
  ]
}

/**
 * Among the checkpoints fetched from launched peers, the checkpoint that has learned from the most steps. Undefined if none of them is
 * ahead of `own`.
 */
export async function leadingFetched(storage: Storage, own: Checkpoint['facts']): Promise<Checkpoint | undefined> {
  let leading: Checkpoint | undefined
  for (const { id } of await launchedPeers(storage, own.run)) {
    const { checkpoint } = await readCheckpoint(storage, fetchedName(own.run, id, 'newest'), own.run)
    if (checkpoint !== null && isFurther(checkpoint.facts, leading?.facts ?? own)) leading = checkpoint
  }
  return leading
}

function isFurther(a: Checkpoint['facts'], b: Checkpoint['facts']): boolean {
  return a.learned && b.learned ? a.learned.steps > b.learned.steps : a.version > b.version
}

function folderOf(run: string): string {
  return `swarm/${digitsOf(run)}/hosts`
}
