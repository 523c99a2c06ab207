import type { VNode } from 'preact';

import type { Health } from '../model/health.ts';

export function Badge({ health }: { readonly health: Health }): VNode {
  return <span class={`badge ${health.tone}`}>{health.label}</span>;
}
