import { nearWord } from '../../../common/pure/text/edit-distance.ts';

/** The end of an error message that names the known word which `given` resembles. Empty if there is none. */
export function suggestion(given: string, known: Iterable<string>): string {
  const near = nearWord(given, known);
  return near === undefined ? '' : `; did you mean "${near}"?`;
}
