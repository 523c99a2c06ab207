import { compareText } from '../../common/pure/text/text.ts';

export { compareText };

/** Order of rows by id. */
export function compareIds(left: { readonly id: string }, right: { readonly id: string }): number {
  return compareText(left.id, right.id);
}
