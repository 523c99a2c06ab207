import type { VNode } from 'preact';
import { useState } from 'preact/hooks';

/** Stands for a hidden value of any length. */
export const mask = '••••••';

/** For values that may be passwords: whether the user has asked to see them, and the button that asks. */
export function useReveal(): readonly [boolean, VNode] {
  const [isRevealed, setRevealed] = useState(false);
  const button = (
    <button type="button" class="small" onClick={() => setRevealed(!isRevealed)}>
      {isRevealed ? 'Hide values' : 'Show values'}
    </button>
  );
  return [isRevealed, button];
}
