import type { Random } from '../../../common/pure/random.ts';
import {
  drawWalk,
  lastingFaultMs,
  slowFaultMs,
  type Walk,
  type WalkLimits,
} from '../../walk/plan.ts';
import { oneOf, type SimOptions, firstComposeSeed } from '../runner/options.ts';
import { edited } from '../../walk/project.ts';
import { withOverlaps } from './overlap-plan.ts';
import { withImageUpdates } from './update-plan.ts';

/** Tests name lower seeds, whose walks must stay as they are. */
const firstConsoleSeed = firstComposeSeed + 10_000_000;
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
  const drawn = drawWalk(random, { steps: options.composeSteps, fault });
  let walk = options.imageUpdates > 0 ? withImageUpdates(random.fork('updates'), drawn) : drawn;
  if (options.overlaps > 0) walk = withOverlaps(random.fork('overlaps'), walk);
  if (options.seed < firstConsoleSeed || random.fork('routes').below(3) > 0) return walk;
  return { ...walk, project: edited(walk.project, { change: { web: { hasConsole: true } } }) };
}
