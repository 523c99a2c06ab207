import type { VNode } from 'preact';

import type { Tone } from '../model/health.ts';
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
