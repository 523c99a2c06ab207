import type { ComponentChildren, VNode } from 'preact';

import { capitalize } from '../../common/pure/text/phrases.ts';
import type { Live } from '../api/use-live.ts';
import { Empty } from './card.tsx';
import { useFirst } from './use-first.tsx';

interface ListCardProps<Item> {
  /** Plural, such as `volumes`. */
  readonly noun: string;
  readonly all: Live<readonly unknown[]>;
  /** The items that match the filter, in order. */
  readonly found: readonly Item[];
  /** The cells of the table's head. */
  readonly head: ComponentChildren;
  readonly row: (item: Item) => VNode;
  /** Says how to create the first item. */
  readonly hint: string;
}

/** The table of a page that lists one kind of object, with its loading, empty and error states. */
export function ListCard<Item>({ noun, all, found, head, row, hint }: ListCardProps<Item>): VNode {
  const [shown, more] = useFirst(found, 50);
  const empty = all.data?.length === 0 ? `No ${noun} yet. ${hint}` : `No ${noun} match.`;
  return (
    <>
      <LoadError error={all.error} />
      {(all.data !== undefined || all.error === undefined) && (
        <section class="card" aria-label={capitalize(noun)}>
          {shown.length === 0 ? (
            <Empty>{all.data === undefined ? 'Loading…' : empty}</Empty>
          ) : (
            <table class="list">
              <thead>
                <tr>{head}</tr>
              </thead>
              <tbody>{shown.map((item) => row(item))}</tbody>
            </table>
          )}
          {more}
        </section>
      )}
    </>
  );
}

export function LoadError({ error }: { readonly error: string | undefined }): VNode | null {
  if (error === undefined) return null;
  return (
    <p class="notice warn" role="alert">
      {capitalize(error)}
    </p>
  );
}
