// Draws a walk: a project, and what its user and its machines do.
import type { Random } from '../../common/pure/random.ts';
import { Forecast } from './forecast.ts';
import type { Database, Defect, Edit, Project, Web, Worker } from './project.ts';

export interface WalkFault {
  readonly kind: string;
  /** Chooses the node, modulo their number. */
  readonly node: number;
  /** The fault begins this long after the next step. */
  readonly afterMs: number;
  /** Without it, the fault lasts through the final checks. */
  readonly lastsMs?: number | undefined;
  /** The seed of its details. */
  readonly pick: number;
}

/** Only the simulator has these. */
type ImageAction =
  /** The tags of these services move. With `isBad`, the first gets a bad image, unless it is the database. */
  | {
      readonly kind: 'publish';
      readonly roles: readonly ('web' | 'migrate' | 'db')[];
      readonly isBad: boolean;
    }
  /** A deploy sets `x-shoal.updates`. With `hasStaging`, a second stack gets it too. */
  | { readonly kind: 'setUpdates'; readonly setting: string; readonly hasStaging?: boolean }
  /** The step lasts until that moment of a schedule's release. */
  | { readonly kind: 'outdated'; readonly until?: 'lock' | 'start' | 'end' | undefined }
  | { readonly kind: 'update' };

export type Action =
  | ImageAction
  | {
      readonly kind: 'deploy' | 'preview';
      readonly edit: Edit;
      /** Only this deploy has it. */
      readonly defect?: Defect;
      readonly prune: boolean;
      /** The site's version comes from a variable, which the user stores first. */
      readonly storesVersion?: boolean;
      readonly checkpoint?: boolean;
    }
  | { readonly kind: 'run'; readonly checkpoint: true }
  /** The migration runs again, by `job run` or as a one-off. */
  | { readonly kind: 'job' | 'oneOff' }
  | { readonly kind: 'drain' | 'move'; readonly node: number }
  | { readonly kind: 'fault'; readonly fault: WalkFault }
  | { readonly kind: (typeof plainKinds)[number] | 'rollbackData' | 'undoData' | 'copy' };

export interface Step {
  /** `c1`, `c2`, … */
  readonly id: string;
  readonly action: Action;
  readonly saysYes: boolean;
  /** The client vanishes after this many requests that may write. Reads change nothing, so this covers every point. */
  readonly vanishesAfter?: number;
  /** The pause after the step. */
  readonly restMs: number;
  /** A second user takes the step during the previous one. Only the simulator has such steps. */
  readonly joins?: Moment;
}

/** A time after a step has started, after its migration or volume operation has begun, or after that operation has begun to stop tasks. */
export interface Moment {
  readonly phase: 'start' | 'work' | 'stop';
  readonly afterMs: number;
}

export interface Walk {
  readonly project: Project;
  /** The pause between two visitors of a site. */
  readonly visitMs: number;
  readonly steps: readonly Step[];
}

export interface WalkLimits {
  readonly steps: number;
  /** The first project, instead of a drawn one. */
  readonly project?: Project;
  /** Draws a kind of fault with its duration, or nothing for a walk without faults. */
  readonly fault: (random: Random) => Pick<WalkFault, 'kind' | 'lastsMs'> | undefined;
}

/** Longer than the default timeout of a release. */
export const stopSecondsMax = 720;

/** The durations of the slow faults. `Infinity` lasts through the final checks. */
export const slowFaultMs = {
  hostPause: [1000, 2000, 5000, 8000, 15_000, 30_000],
  starved: [20_000, 60_000, 180_000, Infinity],
  slowSyncs: [20_000, 60_000, 180_000, Infinity],
  hungDisk: [10_000, 60_000, 180_000],
  hungEngine: [10_000, 90_000, 180_000, 700_000],
};

/** The durations of the faults that last until somebody repairs them. */
export const lastingFaultMs = {
  engineStopped: [120_000, 400_000],
  startRefused: [120_000, 400_000],
  unpauseHangs: [120_000, 400_000],
  imageWithdrawn: [120_000, 400_000],
  diskFills: [300_000, 600_000],
};

const plainKinds = [
  'rollback',
  'stop',
  'start',
  'restart',
  'run',
  'down',
  'removeAll',
  'removePreview',
  'backup',
  'schedule',
  'restore',
  'rest',
] as const;

/** Each kind of step, as often as it is drawn. */
const kinds: readonly Exclude<Action['kind'], 'fault' | 'job' | 'oneOff' | ImageAction['kind']>[] =
  [
    ...plainKinds,
    ...Array.from({ length: 14 }, () => 'deploy' as const),
    ...(['preview', 'rollback', 'down', 'drain', 'drain', 'move', 'restore', 'rest'] as const),
    ...(['copy', 'copy', 'move', 'backup', 'rollback', 'removePreview'] as const),
    // These apply only after one other kind of step.
    ...Array.from({ length: 12 }, () => ['rollbackData', 'undoData', 'start'] as const).flat(),
  ];

const databaseImages = [
  ['postgres:16', 'postgres:17', 'postgres:17', 'postgres:18'],
  ['store:1', 'store:2', 'store:2', 'store:3', 'store:bare'],
];
const defects = ['crashes', 'errors', 'deaf', 'unhealthy', 'noImage', 'badMigration'] as const;

export function drawWalk(random: Random, limits: WalkLimits): Walk {
  const images = pick(random, databaseImages);
  const draw = { random: random.fork('steps'), images };
  const project = limits.project ?? drawProject({ random: random.fork('project'), images });
  const faults = random.fork('faults');
  const variables = random.fork('variables');
  const data = random.fork('data');
  const forecast = new Forecast(project);
  const steps: Omit<Step, 'id'>[] = [];
  for (let number = 1; number <= limits.steps; number += 1) {
    const fault = faults.below(5) < 2 ? limits.fault(faults) : undefined;
    if (fault !== undefined) {
      const when = { node: faults.below(60), afterMs: pick(faults, [0, 0, 1000, 4000, 10_000]) };
      const action = { kind: 'fault', fault: { ...fault, ...when, pick: faults.u32() } } as const;
      // Most faults meet the next command.
      steps.push({ action, saysYes: false, restMs: pick(faults, [0, 0, 50_000]) });
    }
    const first = { kind: 'deploy', edit: {}, prune: false } as const;
    const action = number === 1 ? first : drawAction(draw, number, forecast);
    const storesVersion = 'edit' in action && variables.below(4) === 0;
    const checkpoint = number > 1 && action.kind === 'deploy' && data.below(3) === 0;
    const flags = { ...(storesVersion && { storesVersion }), ...(checkpoint && { checkpoint }) };
    steps.push(drawStep(draw.random, { ...action, ...flags }));
    forecast.note(steps.at(-1));
  }
  return {
    project,
    visitMs: pick(random, [1000, 1000, 30_000]),
    steps: steps.map((step, index) => ({ id: `c${index + 1}`, ...step })),
  };
}

export function describeStep({ id, action, saysYes, vanishesAfter, joins }: Step): string {
  const { kind, ...rest } = action;
  const details = Object.keys(rest).length > 0 ? ` ${JSON.stringify(rest)}` : '';
  const end = vanishesAfter === undefined ? '' : `, vanishes after write ${vanishesAfter}`;
  const start = joins ? `, ${joins.afterMs} ms after the previous step's ${joins.phase}` : '';
  return `${id} ${kind}${details}${start}${kind === 'fault' ? '' : `, says ${saysYes ? 'yes' : 'no'}${end}`}`;
}

interface Draw {
  readonly random: Random;
  /** The versions of the project's kind of database. */
  readonly images: readonly string[];
}

function drawStep(random: Random, action: Action): Omit<Step, 'id'> {
  const saysYes = random.below(8) > 0;
  const vanishes = random.below(8) === 0;
  const isAway = action.kind === 'rest' || (vanishes && random.below(2) === 0);
  return {
    action,
    saysYes,
    ...(vanishes && { vanishesAfter: 1 + random.below('edit' in action ? 6 : 3) }),
    restMs: isAway ? 90_000 : pick(random, [0, 2000, 5000, 15_000]),
  };
}

/** @param version a number that no earlier step has used */
function drawAction(draw: Draw, version: number, forecast: Forecast): Action {
  const { random } = draw;
  // Some steps do not apply, to try the refusals.
  const isAny = random.below(20) === 0;
  const kind = pick(
    random,
    isAny ? [...new Set(kinds)] : kinds.filter((one) => forecast.applies(one)),
  );
  if (kind === 'deploy' || kind === 'preview') {
    const first = drawEdit(draw, version);
    const second = drawEdit(draw, version);
    const newSite = { change: { web: { version } } };
    const edits = [pick(random, [{}, newSite, newSite, second]), first];
    return {
      kind,
      edit: { ...edits[0], ...edits[1], change: { ...edits[0].change, ...edits[1].change } },
      ...(random.below(4) === 0 && { defect: pick(random, defects) }),
      prune: random.below(4) > 0,
    };
  }
  return kind === 'drain' || kind === 'move' ? { kind, node: random.below(60) } : { kind };
}

function drawEdit(draw: Draw, version: number): Edit {
  const { random, images } = draw;
  const all = drawServices(draw);
  const role = pick(random, ['db', 'migrate', 'worker', 'sidecar'] as const);
  return pick<Edit>(random, [
    {},
    { change: { web: { version } } },
    { change: { web: { version, image: pick(random, ['site:1', 'site:2']) } } },
    { change: { web: { version }, migrate: { version } } },
    { change: { web: { ...all.web, version } } },
    { change: { web: { replicas: 1 + random.below(3) } } },
    { change: { worker: { version }, sidecar: { version } } },
    { change: { worker: { version }, web: { version } } },
    { change: { db: { version } } },
    { change: { db: { image: pick(random, images) } } },
    { change: { db: { volume: pick(random, ['', 'data', 'storage']) } } },
    { change: { db: pick(random, [{ name: all.db.name }, { isFixedName: all.db.isFixedName }]) } },
    { add: { [role]: all[role] } },
    { remove: role },
  ]);
}

function drawProject(draw: Draw): Project {
  const { random } = draw;
  const { web, db, migrate, worker, sidecar } = drawServices(draw);
  return {
    web,
    ...(random.below(8) > 0 && { db }),
    ...(random.below(3) === 0 && { migrate }),
    ...(random.below(2) === 0 && { worker }),
    ...(random.below(6) === 0 && { sidecar }),
  };
}

function drawServices({ random, images }: Draw) {
  const startSeconds = pick(random, [0, 0, 0, 2, 2, 15, 80]);
  const web: Web = {
    image: 'site:1',
    version: 0,
    replicas: pick(random, [1, 1, 2, 3]),
    isChecked: random.below(2) === 0,
    startSeconds,
    hasEarlyPort: startSeconds > 10 && random.below(2) === 0,
    volume: pick(random, ['', '', '', 'uploads', 'media']),
    isBuilt: random.below(3) === 0,
    sharesBuild: random.below(2) === 0,
    files: pick(random, ['', '', '', '', 'readOnly', 'writable']),
  };
  const db: Database = {
    name: pick(random, ['db', 'database']),
    image: pick(random, images.slice(0, 2)),
    version: 0,
    isChecked: random.below(2) === 0,
    volume: pick(random, ['', 'data', 'data']),
    isFixedName: random.below(3) === 0,
    backupMode: pick(random, ['pause', 'pause', 'stop']),
  };
  const worker: Worker = {
    version: 0,
    stopSeconds: pick(random, [0, 0, 0, 3, 3, 40, 40, stopSecondsMax]),
    isSingleton: random.below(5) === 0,
  };
  return { web, db, worker, migrate: { version: 1 }, sidecar: { version: 0 } };
}

function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)];
}
