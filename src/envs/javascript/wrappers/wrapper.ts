/** The base of a single environment that wraps another. Its spaces stay those of the first `inner`, which may be replaced later. */
import type { Picture } from '../../contract/picture.ts'
import type { BoxSpace, Environment, Space } from '../../contract/types.ts'

export class Wrapper {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly agents: number
  readonly players: 1 | 2
  /** Present only if `inner` can render. */
  declare readonly render?: () => Picture
  inner: Environment

  constructor(inner: Environment) {
    this.observationSpace = inner.observationSpace
    this.actionSpace = inner.actionSpace
    this.agents = inner.agents ?? 1
    this.players = inner.players ?? 1
    this.inner = inner
    if (inner.render) this.render = () => this.inner.render!()
  }

  close(): void {
    this.inner.close()
  }
}
