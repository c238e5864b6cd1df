/** Abort signals of browsers have no limit of listeners. */
export function setMaxListeners(): void {}
