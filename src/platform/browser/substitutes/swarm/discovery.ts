/** A tab hears no multicast: it knows the peers that its invitation and others name. */
export class Discovery {
  attach(): void {}
  async begin(): Promise<void> {}
  async stop(): Promise<void> {}
}
