/** A page cannot look at what answers at an address. */
export const NONCE_BYTES = 24

export async function languageAt(): Promise<'silent'> {
  return 'silent'
}
