/** Levenshtein distance. */
export function editDistance(left: string, right: string): number {
  let above = Array.from({ length: right.length + 1 }, (_, column) => column);
  for (let line = 0; line < left.length; line += 1) {
    const row = [line + 1];
    for (let column = 0; column < right.length; column += 1) {
      const replace = (above[column] ?? 0) + (left[line] === right[column] ? 0 : 1);
      row.push(Math.min(replace, (above[column + 1] ?? 0) + 1, (row[column] ?? 0) + 1));
    }
    above = row;
  }
  return above[right.length] ?? 0;
}

/** The word of `known` that is closest to a mistyped one. */
export function nearestWord(given: string, known: Iterable<string>): string | undefined {
  const distances = [...known].map((word) => ({ word, distance: editDistance(given, word) }));
  return distances.sort((left, right) => left.distance - right.distance)[0]?.word;
}
