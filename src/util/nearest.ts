import editDistance from 'damerau-levenshtein'

/** The most by which a further suggestion's edit distance may exceed the best one's. Worse suggestions are only noise. */
const MAX_EXTRA_DISTANCE = 4

/**
 * Up to `most` entries of `choices` that are most similar to `word`, best first, for messages such as "did you mean CartPole-v1?". If
 * either string is a prefix of the other, they count as one edit apart; an entry's part up to its last slash may be ignored for that. An
 * entry is left out if more than half of it differs, not counting a flag's dashes, or if it is much worse than the best.
 */
export function nearest(word: string, choices: readonly string[], most = 3): string[] {
  const wanted = word.toLowerCase()
  // Among equally near entries, the one with the same letters is likelier.
  const hasLetters = (choice: string) => String([...choice.toLowerCase()].sort()) === String([...wanted].sort())
  return choices
    .map((choice) => ({ choice, distance: dissimilarity(wanted, choice.toLowerCase()) }))
    .filter(({ choice, distance }) => distance <= Math.floor(Math.max(withoutDashes(word).length, withoutDashes(choice).length) / 2))
    .sort(
      (a, b) => a.distance - b.distance || Number(hasLetters(b.choice)) - Number(hasLetters(a.choice)) || (a.choice < b.choice ? -1 : 1),
    )
    .filter(({ distance }, _, [best]) => distance <= best!.distance + MAX_EXTRA_DISTANCE)
    .slice(0, most)
    .map(({ choice }) => choice)
}

function withoutDashes(flag: string): string {
  return flag.replace(/^-+/, '')
}

function dissimilarity(wanted: string, choice: string): number {
  const begins = isEitherPrefix(wanted, choice) || isEitherPrefix(wanted, choice.slice(choice.lastIndexOf('/') + 1))
  if (begins) return Math.min(1, Math.abs(choice.length - wanted.length))
  // More than half of so long a word differs, and comparing it would take memory that is quadratic in its length.
  return wanted.length > 2 * choice.length ? Number.POSITIVE_INFINITY : editDistance(wanted, choice).steps
}

/** Whether one string is a prefix of the other, and both have at least two characters besides leading dashes. */
function isEitherPrefix(a: string, b: string): boolean {
  return Math.min(withoutDashes(a).length, withoutDashes(b).length) > 1 && (a.startsWith(b) || b.startsWith(a))
}
