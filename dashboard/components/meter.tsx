import type { VNode } from 'preact';

import type { Tone } from '../model/health.ts';
import type { Amounts } from '../model/host-use.ts';

interface BarProps {
  readonly value: number;
  readonly total: number;
  /** Without it the bar shows a share of a capacity, and warns when that is nearly used up. */
  readonly tone?: Tone;
  /** A second amount, drawn as a tick. */
  readonly tick?: number | undefined;
}

/** Decorative: the figures must stand beside it as text. */
export function Bar({ value, total, tone, tick = 0 }: BarProps): VNode {
  const share = total === 0 ? 0 : Math.min(1, value / total);
  return (
    <span class={`bar ${tone ?? (share >= 0.9 ? 'warn' : 'accent')}`} aria-hidden="true">
      <span style={{ width: `${share * 100}%` }} />
      {tick > 0 && total > 0 && <i style={{ left: `${Math.min(1, tick / total) * 100}%` }} />}
    </span>
  );
}

interface UseMeterProps {
  readonly amounts: Amounts;
  /** Names the resource, where no heading does. */
  readonly label?: string;
}

/** How much of a resource is in use, with its reservations as a tick. */
export function UseMeter({ amounts, label }: UseMeterProps): VNode {
  const { used, reserved, total, format } = amounts;
  // The total names the unit that both figures share.
  const unit = / \w+$/.exec(total === undefined ? '' : format(total))?.[0] ?? '';
  return (
    <span class="meter">
      <span>
        {label !== undefined && <span class="muted label">{label} </span>}
        {used === undefined ? <span class="muted">unknown</span> : format(used).replace(unit, '')}
        {total !== undefined && <span class="muted"> of {format(total)}</span>}
      </span>
      <Bar value={used ?? 0} total={total ?? 0} tick={reserved} />
      {reserved !== undefined && <span class="muted reserved">{format(reserved)} reserved</span>}
    </span>
  );
}
