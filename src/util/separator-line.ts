/** Matches Excel's first line of a CSV file, which names the separator. */
export const SEPARATOR_LINE = /^"?sep=(.)"?[ ,;\t]*$/i
