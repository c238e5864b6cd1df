/** Nobody reads the log of libp2p in a tab. */
import type { ComponentLogger, Logger } from '@libp2p/interface'

const none = () => undefined
const silent: Logger = Object.assign(none, { error: none, trace: none, enabled: false, newScope: () => silent })

export const logger = () => silent
export const defaultLogger = (): ComponentLogger => ({ forComponent: logger })
