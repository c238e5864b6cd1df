/**
 * A callback of `train` can change the environment during training with `set_attr` and `env_method`, as in a curriculum. Those calls are
 * written to a file. This class watches the file and reports each change, so that the daemon can drop earlier episodes from its mean
 * return.
 */

import { type Attributes, METHOD } from '../envs/loading/attributes.ts'
import { byCaller } from '../util/advice.ts'
import { followAttributes } from './attributes.ts'

export class CurriculumWatch {
  /**
   * The number of calls in the file. The count rises only after `changed` has finished, so the training statistics already reflect these
   * calls.
   */
  calls = 0
  #content: string | null = null
  readonly #closing = new AbortController()
  readonly #changed: () => Promise<unknown>
  readonly #warn: (code: string, message: string) => void

  /** `changed` is called after a value has changed or a method was called, but not for what the file held at the start. */
  constructor(path: string, changed: () => Promise<unknown>, warn: (code: string, message: string) => void) {
    this.#warn = warn
    this.#changed = changed
    // Errors are ignored, because the environment workers report a damaged file, and the daemon reports a failed learner.
    void followAttributes(path, this.#take, () => undefined, this.#closing.signal)
  }

  close(): void {
    this.#closing.abort()
  }

  readonly #take = async (text: string | null): Promise<void> => {
    const entries = Object.entries(JSON.parse(text ?? '{}') as Attributes)
    const content = JSON.stringify(
      entries.map(([name, [calls, value]]) => JSON.stringify([name, name.endsWith(METHOD) ? calls : value])).sort(),
    )
    for (const [name, [calls, , earlier = []]] of this.#content === null ? entries : [])
      if (name.endsWith(METHOD) && calls > earlier.length + 1) this.#warn('curriculum_not_restored', lostCallsText(name, calls))
    if (content !== (this.#content ?? content)) await this.#changed()
    this.#content = content
    this.calls = entries.reduce((sum, [, [calls]]) => sum + calls, 0)
  }
}

function lostCallsText(method: string, calls: number): string {
  const [call, set] = [byCaller({ shell: 'env_method', typescript: 'envMethod' }), byCaller({ shell: 'set_attr', typescript: 'setAttr' })]
  return `This run called ${method} ${calls} times with ${call}, and its new instances get only the last call. If the calls build on each other, the curriculum is not where it was; pass the level as an argument, or use ${set}.`
}
