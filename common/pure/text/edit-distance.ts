/** Longer text is no misspelling of a name, and would be slow to compare. */
const wordLengthMax = 64;

/** Levenshtein distance, in which a swap of two adjacent letters is one edit. */
export function editDistance(left: string, right: string): number {
  let older: number[] = [];
  let above = Array.from({ length: right.length + 1 }, (_, column) => column);
  for (let line = 0; line < left.length; line += 1) {
    const row = [line + 1];
    for (let column = 0; column < right.length; column += 1) {
      const replace = (above[column] ?? 0) + (left[line] === right[column] ? 0 : 1);
      const isSwap = left[line] === right[column - 1] && left[line - 1] === right[column];
      const swap = isSwap ? (older[column - 1] ?? 0) + 1 : replace;
      row.push(Math.min(replace, swap, (above[column + 1] ?? 0) + 1, (row[column] ?? 0) + 1));
    }
    [older, above] = [above, row];
  }
  return above[right.length] ?? 0;
}

/**
 * The word of `known` that `given` is probably a misspelling of, if any. Names with dots are compared part by
 * part from their end, so that `gpus` matches `container.gpus`, and `route.cors` does not match `route.port`.
 */
export function nearWord(given: string, known: Iterable<string>): string | undefined {
  if (given.length > wordLengthMax) return undefined;
  const word = given.toLowerCase();
  const parts = word.split('.');
  const isNear = (other: string): boolean => {
    const others = other.split('.').slice(-parts.length);
    return parts.every((part, at) => editDistance(part, others[at] ?? '') <= editsAllowed(part));
  };
  return [...known]
    .map((other) => ({ other, distance: editDistance(word, other) }))
    .filter(({ other, distance }) => isNear(other) || (distance === 1 && other.includes('.')))
    .sort((left, right) => left.distance - right.distance)[0]?.other;
}

function editsAllowed({ length }: string): number {
  return Math.max(Math.min(1, length / 2), length / 3);
}
