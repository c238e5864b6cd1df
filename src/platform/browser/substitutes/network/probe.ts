/** Browser substitute: a page cannot open a raw socket to probe which protocol an address speaks. */
export const NONCE_BYTES = 24

/** Reports every address as one that sent nothing. */
export async function languageAt(): Promise<'silent'> {
  return 'silent'
}
