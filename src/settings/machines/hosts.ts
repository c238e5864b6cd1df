/**
 * The setting `hosts` lists the machines on which `start` launches peers. An entry is `[USER@]HOST[:PEERS] [python=PATH] [node=PATH]
 * [cores=N]`, or a map with these fields. If a host has several entries, their numbers of peers add up, as in the node files of schedulers.
 * HOST may have ranges (host-ranges.ts). A host name is only passed on to ssh; it is not resolved here.
 */
import { byCaller, flag } from '../../util/advice.ts'
import type { Faults } from '../faults.ts'
import { MAX_CORES, MAX_HOSTS, MAX_PEERS_PER_HOST } from '../limits.ts'
import { type Read, shown, wholeNumber } from '../values.ts'
import { expandRanges, splitHostList } from './host-ranges.ts'

export interface Host {
  /** The host's name, as ssh accepts it. */
  readonly name: string
  readonly peers: number
  /** The Python and Node commands on that host. The defaults are the Python of `--set env.python`, and the first Node that is found. */
  readonly python?: string
  readonly node?: string
  /** The cores for each of the host's peers. By default they share the host's cores equally. */
  readonly cores?: number
}

/** This machine, which needs no ssh. */
export const LOCALHOST = 'localhost'

const SSH_PORT = 22

const FIELDS = ['python', 'node', 'cores'] as const

/** Matches the spaces before a field. The lookbehind keeps the time linear on a long run of spaces. */
const BEFORE_FIELD = /(?<!\s)\s+(?=\w+=)/

export const HOSTS_GO_WITH_START = byCaller({
  shell: '--hosts goes with start; to add hosts to a run that you have joined, give it with start --resume.',
  python: 'hosts= does not go with join=; to add hosts to a run that you have joined, give it with the data_dir= of that run.',
  typescript: 'hosts does not go with join; to add hosts to a run that you have joined, give it with the dataDir of that run.',
})

export const VARIABLES_NEED_HOSTS = `${flag('env-vars')} gives variables to the peers of ${flag('hosts')}, and no host is named; leave it out, since this peer has your variables already.`

export const REQUIREMENTS_NEED_HOSTS = `${flag('requirements')} installs packages on the other machines of ${flag('hosts')}, and no other machine is named; leave it out, and install them here with pip.`

export function isLocal({ name }: Pick<Host, 'name'>): boolean {
  return name === LOCALHOST
}

/**
 * Whether any host is another machine. The peer that launches the others then listens on the network, unless `--listen` says otherwise, and
 * protects its swarm with a key.
 */
export function hasRemote(hosts: readonly Host[] = []): boolean {
  return !hosts.every(isLocal)
}

/** The cores for each of `peers` peers that share a machine. */
export function coresOfEach(available: number, peers: number): number {
  return Math.max(1, Math.floor(available / peers))
}

/** Adds a fault for each setting that conflicts with hosts. `hasProgram` is true if a user's program steps the environment or trains. */
export function refuseWithHosts(
  command: 'start' | 'join',
  given: Readonly<Partial<Record<'allow' | 'rendezvous' | 'observe' | 'strategy' | 'server', unknown>>>,
  hasProgram: boolean,
  faults: Faults,
): void {
  if (command === 'join') faults.add('usage', HOSTS_GO_WITH_START)
  if (given.rendezvous !== undefined)
    faults.add(
      'usage',
      `${flag('hosts')} starts the peers itself, and with ${flag('rendezvous')} a scheduler does; leave one of the two out.`,
    )
  if (given.observe === true && given.strategy === 'server' && given.server === undefined)
    faults.add(
      'usage',
      `${flag('strategy', 'server')} makes the launcher the server, so it cannot observe or detach; choose another strategy.`,
    )
  if (given.allow !== undefined)
    faults.add(
      'usage',
      `${flag('allow')} cannot list the peers that ${flag('hosts')} will launch; leave it out, since a swarm key closes the run.`,
    )
  if (hasProgram)
    faults.add('usage', `${flag('hosts')} starts Grapevine on each host, and cannot start your program; start it on each machine yourself.`)
}

/** Reads comma-separated entries, or a list of such texts and of maps. */
export function readHosts(value: unknown): Read<readonly Host[]> {
  const entries = [value].flat().flatMap((one: unknown) => (typeof one === 'string' ? splitHostList(one) : [one]))
  const hosts = new Map<string, Host>()
  for (const entry of entries) {
    const read = readEntry(entry)
    if ('fault' in read) return read
    const fault = addHosts(hosts, read.value)
    if (fault !== null) return { fault }
  }
  return hosts.size === 0 ? { fault: 'names no host; write them as a,b:4' } : { value: [...hosts.values()] }
}

/**
 * Adds one entry's hosts to `hosts`, by name. Returns a fault as soon as a limit is passed, so that no further entry needs to be expanded,
 * and otherwise null.
 */
export function addHosts(hosts: Map<string, Host>, more: readonly Host[]): string | null {
  for (const host of more) {
    const merged = added(host, hosts.get(host.name))
    if ('fault' in merged) return merged.fault
    hosts.set(host.name, merged.value)
    if (hosts.size > MAX_HOSTS) return `names more than ${MAX_HOSTS} hosts, from ${shown(host.name)} on; name fewer`
  }
  return null
}

/** Formats `hosts` as a text that `readHosts` reads back unchanged. */
export function hostsList(hosts: readonly Host[]): string {
  const field = ([key, value]: [string, unknown]) => {
    const quote = String(value).includes('"') ? "'" : /[\s,']/.test(String(value)) ? '"' : ''
    return ` ${key}=${quote}${value}${quote}`
  }
  const entries = hosts.flatMap(({ name, peers, ...fields }) => {
    // After a name with a colon, `:PEERS` could be a port or part of an address, so the entry is repeated instead.
    const targets = peers === 1 || peers === SSH_PORT || name.includes(':') ? Array<string>(peers).fill(name) : [`${name}:${peers}`]
    return targets.map((target) => target + Object.entries(fields).map(field).join(''))
  })
  return entries.join(',')
}

function added(host: Host, before: Host | undefined): Read<Host> {
  const merged = { ...host, ...before, peers: host.peers + (before?.peers ?? 0) }
  if (FIELDS.some((field) => host[field] !== undefined && host[field] !== merged[field]))
    return { fault: `names ${shown(host.name)} twice with different settings; keep one of the entries` }
  if (merged.peers > MAX_PEERS_PER_HOST) return { fault: `asks for more than ${MAX_PEERS_PER_HOST} peers on ${shown(host.name)}` }
  return { value: merged }
}

/** The hosts of one entry: several if its name has ranges. */
export function readEntry(entry: unknown): Read<readonly Host[]> {
  const target: unknown = typeof entry === 'string' ? entry.trim().split(BEFORE_FIELD)[0] : Object(entry).name
  const names = typeof target === 'string' ? expandRanges(target) : { value: [target] }
  if ('fault' in names) return names
  const [name, ...others] = names.value
  const first = readHost(typeof entry === 'string' ? name + entry.trim().slice(String(target).length) : withName(entry, name))
  if ('fault' in first) return first
  const hosts = [first.value]
  // The fields are the same for all names, and may be long, so they are read only once.
  for (const other of others) {
    const read = readHost(typeof entry === 'string' ? other : { name: other, peers: first.value.peers })
    if ('fault' in read) return read
    hosts.push({ ...first.value, ...read.value })
  }
  return { value: hosts }
}

function withName(entry: unknown, name: unknown): unknown {
  return typeof name === 'string' ? { ...Object(entry), name } : entry
}

export function readHost(entry: unknown): Read<Host> {
  const { name, peers = 1, ...fields } = typeof entry === 'string' ? fieldsOf(entry.trim()) : (Object(entry) as Record<string, unknown>)
  if (typeof name !== 'string' || name === '' || /\p{C}/u.test(name))
    return { fault: `has an entry without a host name: ${shown(entry)}; write them as a,b:4` }
  if (/^\.{0,2}\//.test(name))
    return { fault: `has the path ${shown(name)} where a host is expected; give the entries of that file as a list` }
  const [, before, number] = /^(\S+)\s+(\d+)$/.exec(name) ?? []
  if (number !== undefined) return { fault: `has ${shown(name)}; for ${number} peers on that host write ${before}:${number}` }
  if (typeof entry === 'string' && peers === String(SSH_PORT) && !name.startsWith('ssh://'))
    return {
      fault: `has ${shown(entry)}, which may name a port or a number of peers; for the port write ssh://${name}:22, and for 22 peers ${name}:11,${name}:11`,
    }
  const count = wholeNumber(peers, 1, MAX_PEERS_PER_HOST)
  if ('fault' in count)
    return { fault: `has ${shown(entry)}, whose number of peers ${count.fault}; for a port of ssh write ssh://${name}:PORT` }
  const host: Record<string, unknown> = { name, peers: count.value }
  for (const [field, value] of Object.entries(fields)) {
    if (!FIELDS.some((known) => known === field))
      return { fault: `has ${shown(field)} for ${shown(name)}; a host takes ${FIELDS.join('=, ')}=` }
    const read = field === 'cores' ? wholeNumber(value, 1, MAX_CORES) : readCommand(value)
    if ('fault' in read) return { fault: `has ${field}= for ${shown(name)}, which ${read.fault}` }
    host[field] = read.value
  }
  return { value: host as unknown as Host }
}

function readCommand(value: unknown): Read<string> {
  return typeof value === 'string' && /^\P{C}+$/u.test(value) ? { value } : { fault: `must be a path, not ${shown(value)}` }
}

function fieldsOf(text: string): Record<string, unknown> {
  const [target = '', ...rest] = text.split(BEFORE_FIELD)
  // The colons of a bare IPv6 address, and the port of an ssh:// address, do not introduce a number of peers.
  const [, name = target, peers] = /^(ssh:\/\/.*:\d+|[^:]*|[^:]*\[.*\]):([^:/]*)$/.exec(target) ?? []
  const fields = rest.map((field) => /^(\w+)=(["']?)(.*)\2$/s.exec(field)!).map(([, key, , value]) => [key, value])
  return { ...Object.fromEntries(fields), name: name.replace(/^([^:]*)\[(.*:.*)\]$/, '$1$2'), peers }
}
