/** Browser substitute: a page cannot open a raw socket to probe which protocol an address speaks. */
export const NONCE_BYTES = 24

export async function languageAt(): Promise<'silent'> {
  return 'silent'
}
