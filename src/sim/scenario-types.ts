/**
 * The types of a scenario's steps, for scenarios written in code (docs/simulator.md). scenario.ts validates the steps, and a test checks
 * that these types match its schema.
 */

/** Virtual time, such as '20ms', '1.5s' or '2min'. */
type Duration = 0 | `${number}${'ms' | 's' | 'min' | 'h'}`

/** Virtual time such as '1.5s', or a share of the run's steps or rounds such as '25%'. */
type Span = Duration | `${number}%`

/** The indices of peers, from 0 on: 3, '0-3' or [1, '4-5']. */
type Peers = number | string | readonly (number | string)[]

interface At {
  /** When the fault begins, counted from the start of training: '1.5s', or a share of the run such as '25%'. */
  readonly at: Span
}

interface OfPeers extends At {
  /** The peers that the fault hits: 3, '0-3' or [1, '4-5']. */
  readonly peers: Peers
}

interface Lasting {
  /** How long the fault lasts: '2s', or a share of the run such as '25%'. By default it lasts until the end. */
  readonly for?: Span
}

interface OfLinks extends At, Lasting {
  /** The peers whose links the fault affects. The default is all peers. */
  readonly peers?: Peers
}

export type ScenarioFault =
  | (OfPeers & Lasting & { readonly do: 'crash' | 'half-open' })
  | (OfPeers & Lasting & { readonly do: 'partition'; readonly direction?: 'both' | 'in' | 'out' })
  | (OfPeers & Lasting & { readonly do: 'flap'; readonly every: Duration })
  | (OfPeers & Lasting & { readonly do: 'slow'; readonly times: number })
  | (OfPeers & Required<Lasting> & { readonly do: 'pause' | 'freeze' | 'hold' })
  | (OfPeers & { readonly do: 'restart' | 'checkpoint' | 'resume' })
  | (OfPeers & { readonly do: 'skew'; readonly by: Duration })
  | (At & { readonly do: 'heal' })
  | (OfLinks & { readonly do: 'latency'; readonly latency: Duration | `${Duration}-${Duration}` })
  | (OfLinks & { readonly do: 'bandwidth'; readonly rate: `${number}${'kbit/s' | 'Mbit/s' | 'Gbit/s'}` })
  | (OfLinks & { readonly do: 'loss' | 'duplicate'; readonly probability: number })
  | (OfLinks & { readonly do: 'reorder'; readonly probability: number; readonly late: Duration })

/**
 * A scenario whose faults name the kinds `Kind`, which must all exist. A scenario from a variable without `as const` has the kind `string`,
 * and is checked only when it runs.
 */
export type WithKnownKinds<Kind extends string> = readonly (OfKnownKind<Kind> & (object | Readonly<Record<string, unknown>>))[]

interface OfKnownKind<Kind extends string> {
  readonly do?: string extends Kind ? unknown : Kind extends ScenarioFault['do'] ? Kind : ScenarioFault['do']
}
