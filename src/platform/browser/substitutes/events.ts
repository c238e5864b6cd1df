/** Browser substitute for `node:events`. Abort signals in browsers have no listener limit, so this does nothing. */
export function setMaxListeners(): void {}
