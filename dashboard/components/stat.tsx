import type { VNode } from 'preact';

import type { Tone } from '../model/health.ts';
import type { Amounts } from '../model/host-use.ts';
import { Bar } from './meter.tsx';

interface StatProps {
  readonly label: string;
  readonly value: number;
  readonly total: number;
  readonly format: (value: number) => string;
  readonly tone?: Tone;
}

/** One figure out of a total. It belongs in a `<dl class="stats">`. */
export function Stat({ label, format, ...bar }: StatProps): VNode {
  return (
    <div class="stat">
      <dt>{label}</dt>
      <dd>
        <strong>{format(bar.value)}</strong> <span class="muted">of {format(bar.total)}</span>
        <Bar {...bar} />
      </dd>
    </div>
  );
}

/** A `Stat` of a resource's use, with its reservations. */
export function UseStat({
  label,
  amounts,
}: {
  readonly label: string;
  readonly amounts: Amounts;
}): VNode {
  const { used, reserved, total, format } = amounts;
  return (
    <div class="stat">
      <dt>{label}</dt>
      <dd>
        {used === undefined ? <strong class="muted">–</strong> : <strong>{format(used)}</strong>}{' '}
        {total !== undefined && <span class="muted">of {format(total)}</span>}
        <Bar value={used ?? 0} total={total ?? 0} tick={reserved} />
        {reserved !== undefined && <div class="detail">{format(reserved)} reserved</div>}
      </dd>
    </div>
  );
}
