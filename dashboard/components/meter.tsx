import type { VNode } from 'preact';

import type { NodeSummary } from '../../proto/http/cluster-summary.ts';
import { bytes, cpus, number } from '../model/format.ts';
import type { Tone } from '../model/health.ts';

interface BarProps {
  readonly value: number;
  readonly total: number;
  /** Without it the bar shows a share of a capacity, and warns when that is nearly used up. */
  readonly tone?: Tone;
}

/** Decorative: the figures must stand beside it as text. */
export function Bar({ value, total, tone }: BarProps): VNode {
  const share = total === 0 ? 0 : Math.min(1, value / total);
  return (
    <span class={`bar ${tone ?? (share >= 0.9 ? 'warn' : 'accent')}`} aria-hidden="true">
      <span style={{ width: `${share * 100}%` }} />
    </span>
  );
}

interface ReservedProps {
  readonly node: Pick<NodeSummary, 'Reserved' | 'Capacity'>;
  readonly resource: 'NanoCPUs' | 'MemoryBytes';
}

/** How much of a node's CPU or memory is reserved. */
export function Reserved({ node, resource }: ReservedProps): VNode {
  const [value, total] = [node.Reserved[resource], node.Capacity[resource]];
  return (
    <span class="meter">
      <span>
        {resource === 'NanoCPUs' ? number(value / 1e9) : bytes(value)}
        <span class="muted"> of {resource === 'NanoCPUs' ? cpus(total) : bytes(total)}</span>
      </span>
      <Bar value={value} total={total} />
    </span>
  );
}
