// Adds image updates to a drawn walk. Its own steps stay as they are.
import type { Random } from '../../../common/pure/random.ts';
import { Forecast } from '../../walk/forecast.ts';
import type { Action, Step, Walk } from '../../walk/plan.ts';
import { oneOf } from '../runner/options.ts';

export const applyAtOnce = 'apply 00:00-24:00 after 0s';

export function withImageUpdates(random: Random, walk: Walk): Walk {
  const web = { ...walk.project.web, isBuilt: walk.project.web.isBuilt && random.below(3) === 0 };
  const project = { ...(random.below(4) > 0 && { migrate: { version: 1 } }), ...walk.project, web };
  const forecast = new Forecast(project);
  const steps: Step[] = [];
  let added = 0;
  let setting = '';
  const add = (action: Action, restMs = 0): void =>
    void steps.push({ id: `u${(added += 1)}`, action, saysYes: true, restMs });
  for (const step of walk.steps) {
    if (forecast.applies('down') && random.below(5) < 2) {
      if (random.below(4) < (setting === applyAtOnce ? 1 : 3)) {
        setting = setting === applyAtOnce ? oneOf(random, ['', 'notify']) : applyAtOnce;
        add({
          kind: 'setUpdates',
          setting,
          hasStaging: forecast.applies('preview') && random.below(3) === 0,
        });
      }
      drawUpdate(random, setting === applyAtOnce, add);
    }
    steps.push(step);
    forecast.note(step);
  }
  return { ...walk, project, steps };
}

/** Tags move, the schedule or the user releases them, and the user may react. */
function drawUpdate(
  random: Random,
  isScheduled: boolean,
  add: (action: Action, restMs?: number) => void,
): void {
  const roles = oneOf(random, [['web'], ['migrate', 'web'], ['migrate', 'web'], ['db']] as const);
  add({ kind: 'publish', roles, isBad: random.below(3) === 0 });
  const until = isScheduled
    ? oneOf(random, ['', 'lock', 'start', 'end', 'end'] as const)
    : undefined;
  add({ kind: 'outdated', ...(until && { until }) }, oneOf(random, [0, 0, 2000, 8000]));
  if (!isScheduled) add({ kind: 'update' }, oneOf(random, [0, 5000]));
  const kind = oneOf(random, ['', '', 'deploy', 'update', 'rollback', 'rollbackData'] as const);
  if (kind) add(kind === 'deploy' ? { kind, edit: {}, prune: false } : { kind }, 5000);
}
