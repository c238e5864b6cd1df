/** Browser substitute for NAT traversal that does nothing. A tab cannot be dialled, and cannot dial back to test another peer's address. */
export const DIAL_BACK_PROTOCOL = '/grapevine/dial-back/1'
export const MAX_DIAL_BACK_BYTES = 8

export class Traversal {
  readonly reachable = false
  attach(): void {}
  observed(): readonly [] {
    return []
  }
  async run(): Promise<void> {}
  admitted(): void {}
  async dialBack(): Promise<Uint8Array> {
    return Uint8Array.of(0)
  }
}
