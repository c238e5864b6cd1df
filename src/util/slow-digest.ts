/**
 * The parameters of scrypt (RFC 7914) for `slowDigestHex`: 32 MiB and about a tenth of a second for a digest of 16 bytes. Stored manifests
 * hold such digests, so these values never change.
 */
export const SLOW_DIGEST = { N: 2 ** 15, r: 8, p: 1, dkLen: 16, maxmem: 2 ** 26 } as const
