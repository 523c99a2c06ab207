// Adds pairs of overlapping commands to a drawn walk.
import type { Random } from '../../../common/pure/random.ts';
import { Forecast } from '../../walk/forecast.ts';
import type { Action, Step, Walk } from '../../walk/plan.ts';
import type { Migration, Project } from '../../walk/project.ts';
import { oneOf } from '../runner/options.ts';

const work = ['deploy', 'deploy', 'deploy', 'job', 'oneOff'] as const;
const onVolumes = ['move', 'drain', 'restore', 'backup'] as const;
const interrupts = ['rollback', 'stop', 'down'] as const;

type Kind = (typeof work | typeof onVolumes | typeof interrupts)[number];

export function withOverlaps(random: Random, walk: Walk): Walk {
  const project = withJobs(random, walk.project);
  const forecast = new Forecast(project);
  const steps: Step[] = [];
  let added = 0;
  const add = (action: Action, more?: Partial<Step>): void => {
    steps.push({ id: `p${(added += 1)}`, action, saysYes: true, restMs: 0, ...more });
    forecast.note(steps.at(-1));
  };
  const actionOf = (kind: Kind) => drawAction(random, kind, 100 + added);
  // The pairs replace the last third of the steps, so that the walk takes about as long.
  for (const step of walk.steps.slice(0, Math.ceil((2 * walk.steps.length) / 3))) {
    steps.push(step);
    forecast.note(step);
    if (!forecast.applies('move') || !forecast.applies('stop') || random.below(2) === 0) continue;
    const first = oneOf(random, [...work, ...onVolumes]);
    const isWork = work.some((kind) => kind === first);
    const second = oneOf(random, [
      ...work,
      ...onVolumes,
      ...interrupts,
      ...(isWork ? onVolumes : work),
    ]);
    if (first === 'restore' || second === 'restore') add({ kind: 'backup' });
    add(actionOf(first), random.below(8) === 0 ? { vanishesAfter: 2 } : {});
    const phase = oneOf(random, ['start', 'work', 'work', isWork ? 'work' : 'stop'] as const);
    const afterMs = oneOf(random, isWork ? [0, 200, 1000, 4000] : [0, 0, 200, 1000]);
    add(actionOf(second), { joins: { phase, afterMs }, restMs: oneOf(random, [0, 5000]) });
    if ((second === 'stop' || second === 'down') && random.below(4) > 0)
      add({ kind: 'deploy', edit: {}, prune: false });
  }
  return { ...walk, project, steps };
}

function withJobs(random: Random, project: Project): Project {
  if (project.db === undefined) return project;
  const backupMode = oneOf(random, ['stop', 'stop', 'pause'] as const);
  // Runs of 70 s leave no gap.
  const cron = random.below(4) === 0 && { cron: { seconds: oneOf(random, [20, 70]) } };
  const migrate = drawMigration(random, 1);
  return { ...project, db: { ...project.db, backupMode }, migrate, ...cron };
}

/** @param version a number that no other step has used */
function drawAction(random: Random, kind: Kind, version: number): Action {
  if (kind === 'move' || kind === 'drain') return { kind, node: random.below(60) };
  if (kind !== 'deploy') return { kind };
  const migrate = drawMigration(random, version);
  const change = { migrate, web: { version }, ...(random.below(4) === 0 && { db: { version } }) };
  return { kind, edit: { add: { migrate }, change }, prune: true };
}

function drawMigration(random: Random, version: number): Migration {
  return { version, commits: oneOf(random, [4, 4, 10, 25]), reconnects: random.below(3) === 0 };
}
