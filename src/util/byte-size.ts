/** Formats sizes in bytes for messages. */

const UNITS = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'] as const

/** To about three significant digits, in the largest binary unit that fits: 512 bytes, 1.5 MiB, 4.66 GiB. */
export function byteSize(bytes: number): string {
  const power = UNITS.findLastIndex((_, i) => i === 0 || bytes >= 1_024 ** i)
  const amount = bytes / 1_024 ** power
  return `${amount >= 100 ? Math.round(amount) : Number(amount.toPrecision(3))} ${UNITS[power]}`
}
