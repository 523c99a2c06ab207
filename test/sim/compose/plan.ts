import type { Random } from '../../../common/pure/random.ts';
import {
  drawWalk,
  lastingFaultMs,
  slowFaultMs,
  type Walk,
  type WalkLimits,
} from '../../walk/plan.ts';
import { oneOf, type SimOptions } from '../runner/options.ts';

const durations = { ...slowFaultMs, ...lastingFaultMs };

export function drawComposeWalk(random: Random, options: SimOptions): Walk | undefined {
  if (options.composeSteps === 0) return undefined;
  const own = options.faults.filter((kind) => kind in durations);
  const fault: WalkLimits['fault'] = (inner) => {
    const kinds = own.length > 0 && inner.below(3) > 0 ? own : options.faults;
    if (kinds.length === 0) return undefined;
    const kind = oneOf(inner, kinds);
    const usualMs = -Math.log(1 - inner.unit()) * options.faultMs;
    const lastsMs = kind in durations ? oneOf(inner, durations[kind]) : Math.round(usualMs);
    return lastsMs === Infinity ? { kind } : { kind, lastsMs };
  };
  return drawWalk(random, { steps: options.composeSteps, fault });
}
