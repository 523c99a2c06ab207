import type { Random } from '../../../common/pure/random.ts';
import { drawWalk, slowFaultMs, type Walk, type WalkLimits } from '../../walk/plan.ts';
import { oneOf, type SimOptions } from '../runner/options.ts';

export function drawComposeWalk(random: Random, options: SimOptions): Walk | undefined {
  if (options.composeSteps === 0) return undefined;
  const slow = options.faults.filter((kind) => kind in slowFaultMs);
  const fault: WalkLimits['fault'] = (inner) => {
    const kinds = slow.length > 0 && inner.below(3) > 0 ? slow : options.faults;
    if (kinds.length === 0) return undefined;
    const kind = oneOf(inner, kinds);
    const usualMs = -Math.log(1 - inner.unit()) * options.faultMs;
    const lastsMs = kind in slowFaultMs ? oneOf(inner, slowFaultMs[kind]) : Math.round(usualMs);
    return lastsMs === Infinity ? { kind } : { kind, lastsMs };
  };
  return drawWalk(random, { steps: options.composeSteps, fault });
}
