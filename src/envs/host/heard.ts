/** What a server's notices have said about each of its rows since its last step began. */
import type { EpisodeInfo } from '../../ports/info.ts'
import { readInfo } from '../contract/infos/read.ts'
import type { Fault, Notices } from './protocol.ts'

export const NO_FAULTS: readonly Fault[] = []

export class Heard {
  readonly infos: (EpisodeInfo | undefined)[] = []
  readonly goalInfos: (string | undefined)[] = []
  readonly taskRewards: (number | undefined)[] = []

  /** Like `add`, for the notices of a step, which replace all earlier ones. */
  stepped(notices: Notices): readonly Fault[] {
    if (this.infos.length + this.goalInfos.length + this.taskRewards.length > 0)
      this.infos.length = this.goalInfos.length = this.taskRewards.length = 0
    return this.add(notices)
  }

  /** Keeps the notices, and returns the faults among them. */
  add(notices: Notices): readonly Fault[] {
    if (notices === undefined) return NO_FAULTS
    const faults: Fault[] = []
    for (const notice of notices) {
      const { row } = notice
      if ('info' in notice) this.infos[row] = readInfo(notice.info)
      else if ('goalInfos' in notice) for (const [i, info] of notice.goalInfos.entries()) this.goalInfos[row + i] = info
      else if ('taskRewards' in notice) for (const [i, own] of notice.taskRewards.entries()) this.taskRewards[row + i] = own ?? undefined
      else faults.push(notice)
    }
    return faults
  }
}
