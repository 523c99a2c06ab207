import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { ago, until } from '../model/format.ts';

const nowMs = signal(Date.now());
setInterval(() => (nowMs.value = Date.now()), 15_000);

/** @param time RFC 3339 */
export function TimeAgo({ time }: { readonly time: string }): VNode {
  const date = new Date(time);
  return (
    <time dateTime={time} title={date.toLocaleString()}>
      {ago(nowMs.value - date.getTime())}
    </time>
  );
}

/** @param time RFC 3339, in the future */
export function TimeUntil({ time }: { readonly time: string }): VNode {
  const date = new Date(time);
  return (
    <time dateTime={time} title={date.toLocaleString()}>
      {until(date.getTime() - nowMs.value)}
    </time>
  );
}
