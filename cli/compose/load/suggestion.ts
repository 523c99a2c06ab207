import { nearWord } from '../../../common/pure/text/edit-distance.ts';

/** Comparing more words, or longer ones, would make a large project's errors slow. */
const wordsMax = 200;
const lengthMax = 64;

/** The end of an error message that names the known word which `given` resembles. Empty if there is none. */
export function suggestion(given: string, known: Iterable<string>): string {
  const words = Iterator.from(known).take(wordsMax);
  const near = nearWord(
    given,
    words.filter(({ length }) => length <= lengthMax),
  );
  return near === undefined ? '' : `; did you mean "${near}"?`;
}
