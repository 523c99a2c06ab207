import type { Signal } from '@preact/signals';
import type { VNode } from 'preact';

export function SearchBox({
  label,
  text,
}: {
  readonly label: string;
  readonly text: Signal<string>;
}): VNode {
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      value={text.value}
      onInput={(event) => (text.value = event.currentTarget.value)}
    />
  );
}

/** True if any of the texts contains the search text, in any case. */
export function matches(search: string, ...texts: readonly string[]): boolean {
  const wanted = search.trim().toLowerCase();
  return texts.some((text) => text.toLowerCase().includes(wanted));
}
