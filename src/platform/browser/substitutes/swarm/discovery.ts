/**
 * Browser substitute that does nothing, because a tab cannot receive multicast. It learns of peers from its invite token and from other
 * peers.
 */
export class Discovery {
  attach(): void {}
  async begin(): Promise<void> {}
  async stop(): Promise<void> {}
}
