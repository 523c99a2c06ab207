import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import { number } from '../model/format.ts';

const step = 100;

/** Returns the start of a long list and, if there is more, a button that extends it. */
export function useFirst<Item>(
  items: readonly Item[],
  initial: number,
): readonly [readonly Item[], VNode | null] {
  const limit = useSignal(initial);
  const hidden = items.length - limit.value;
  if (hidden <= 0) return [items, null];
  return [
    items.slice(0, limit.value),
    <button key="more" type="button" class="more" onClick={() => (limit.value += step)}>
      Show more ({number(hidden)} left)
    </button>,
  ];
}
