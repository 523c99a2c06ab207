import type { VNode } from 'preact';

import type { MissingNode } from '../../proto/http/usage.ts';
import { count } from '../model/format.ts';
import type { Hosts } from '../model/host-use.ts';

const nodesShown = 3;

/** Says which nodes a figure leaves out, and why. */
export function missingText(missing: readonly MissingNode[]): string {
  const shown = missing
    .slice(0, nodesShown)
    .map(({ Hostname, Reason }) => `${Hostname} (${Reason})`);
  const more = missing.length - shown.length;
  return `No figures from ${shown.join(', ')}${more > 0 ? ` and ${count(more, 'more node')}` : ''}.`;
}

export function UnmeasuredHosts({ hosts }: { readonly hosts: Hosts }): VNode | null {
  const { missing, error } = hosts;
  if (error !== undefined) return <p class="detail">The nodes' use is unknown: {error}</p>;
  return missing.length === 0 ? null : <p class="detail">{missingText(missing)}</p>;
}
