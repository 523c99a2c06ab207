import { editDistance, nearestWord } from '../../../common/pure/edit-distance.ts';

/** Longer text is no misspelling of a name, and would be slow to compare. */
const wordLengthMax = 64;

/** The end of an error message that names the known word which `given` resembles. Empty if there is none. */
export function suggestion(given: string, known: Iterable<string>): string {
  if (given.length > wordLengthMax) return '';
  const word = given.toLowerCase();
  const nearest = nearestWord(word, known);
  const isClose =
    nearest !== undefined &&
    editDistance(word, nearest) <= Math.max(Math.min(2, word.length / 2), word.length / 3);
  return isClose ? `; did you mean "${nearest}"?` : '';
}
