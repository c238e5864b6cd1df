/**
 * Browser substitute for peer discovery by mDNS. It does nothing, because a tab cannot receive multicast. A tab learns of peers from its
 * invite token and from other peers.
 */
export class Discovery {
  attach(): void {}
  async begin(): Promise<void> {}
  async stop(): Promise<void> {}
}
