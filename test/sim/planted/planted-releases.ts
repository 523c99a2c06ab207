import type { EngineApi } from '../../../common/ports/engine-api.ts';
import { standardDeciders } from '../../../manager/deciders.ts';
import { noDecision, type Decider } from '../../../manager/store/decider.ts';
import { taskError } from '../../../manager/store/task-state.ts';
import { Table, TaskState } from '../../../proto/gen/objects.ts';
import type { Problem } from '../../../proto/http/problems.ts';
import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import type { Project, StackApi } from '../../../proto/ports/stack-api.ts';
import type { Action, Moment, Walk } from '../../walk/plan.ts';
import { applyAtOnce } from '../compose/update-plan.ts';
import { override } from './override.ts';
import { noPlantedParts, type PlantedParts } from './planted-parts.ts';
import { losesStops, withDecider } from './planted.ts';

export interface PlantedReleaseBug {
  readonly name: string;
  /** The one invariant of the Compose user that must find it. */
  readonly invariant: string;
  /** The cause that it must name, if that matters. */
  readonly cause?: string;
  readonly parts: () => PlantedParts;
  /** The walk that shows it, if the drawn ones rarely do. */
  readonly walk?: Walk;
}

const update = { kind: 'deploy', edit: { change: { web: { version: 1 } } }, prune: false } as const;
const migration = { ...update, edit: { change: { migrate: { version: 2 } } } };
const newSite = { kind: 'publish', roles: ['web'], isBad: false } as const;
const db = { name: 'db', image: 'store:1', version: 0, volume: 'data', backupMode: 'pause' };
const engineHangs = { kind: 'hungEngine', node: 1, afterMs: 0, lastsMs: 30_000, pick: 0 };

export const plantedReleaseBugs: readonly PlantedReleaseBug[] = [
  {
    name: 'an engine that mounts no volume in a second version',
    invariant: 'C1',
    parts: () => ({ ...noPlantedParts, engine: dropsMounts }),
  },
  {
    name: 'a release that is reported as running for ever',
    invariant: 'C2',
    parts: () => reportsAs('succeeded', 'running'),
  },
  {
    name: 'a rollback that is reported as a success',
    invariant: 'C3',
    parts: () => reportsAs('rolled-back', 'succeeded'),
  },
  {
    name: 'a success that is reported as a rollback',
    invariant: 'C3',
    cause: 'rolled back: other specs',
    parts: () => reportsAs('succeeded', 'rolled-back'),
  },
  {
    name: 'an engine that makes a good version crash',
    invariant: 'C4',
    parts: () => ({ ...noPlantedParts, engine: breaksVariables }),
  },
  {
    name: 'a scheduler that places no successor',
    invariant: 'C5',
    cause: 'no successor',
    parts: () => withDecider('scheduler', delaysSuccessors(Infinity)),
  },
  {
    name: 'a status that lists nothing while no successor is placed',
    invariant: 'C6',
    parts: () => ({
      ...withDecider('scheduler', delaysSuccessors(Infinity)),
      api: listsProblems(() => []),
    }),
  },
  {
    name: 'a status that forgets no problem',
    invariant: 'C7',
    parts: () => {
      const all = new Map<string, Problem>();
      const keep = (now) => [...now.reduce((kept, one) => kept.set(one.ID, one), all).values()];
      return { ...noPlantedParts, api: listsProblems(keep) };
    },
  },
  {
    name: 'a stack that no deploy repairs, because no successor is placed',
    invariant: 'C8',
    parts: () => withDecider('scheduler', delaysSuccessors(Infinity)),
  },
  {
    name: 'a removal that keeps the volumes',
    invariant: 'C9',
    parts: () =>
      withStacks((stacks) => ({
        remove: (caller, name, _, options) => stacks.remove(caller, name, false, options),
      })),
  },
  {
    name: 'an engine that does not stop a database',
    invariant: 'C10',
    cause: 'in one stack',
    parts: () => ({ ...noPlantedParts, engine: (engine) => hidesStopped(losesStops(engine)) }),
    walk: walkOf(
      '',
      { ...update, edit: { add: { db } } },
      { ...update, prune: true, edit: { change: { db: { name: 'database' } } } },
    ),
  },
  {
    name: 'a verdict that blames another node than the faulty one',
    invariant: 'C4',
    cause: 'node lost after a fault',
    parts: () => reportsAs('succeeded', 'failed', 'web failed: node n0 is down'),
    walk: walkOf('', { kind: 'fault', fault: engineHangs }, update),
  },
  {
    name: 'a scheduler that places no successor of a bad version',
    invariant: 'C5',
    cause: 'no successor',
    parts: () => withDecider('scheduler', delaysSuccessors(70_000)),
    walk: walkOf('uploads', { ...update, defect: 'crashes' }),
  },
  {
    name: 'a status that names another service than the one that is down',
    invariant: 'C6',
    parts: () => {
      const Subject = { Type: 'service', ID: '', Name: 'shop_worker' } as const;
      const api = listsProblems((all) => all.map((one) => ({ ...one, Subject })));
      return { ...withDecider('scheduler', delaysSuccessors(100_000)), api };
    },
    walk: walkOf('uploads', update),
  },
  {
    name: 'a scheduler that makes a stop-first update wait',
    invariant: 'C14',
    cause: 'a stop-first update: web',
    parts: () => withDecider('scheduler', delaysSuccessors(45_000)),
    walk: walkOf('uploads', update),
  },
  {
    name: 'an engine that ends the old container when the plan says "no downtime"',
    invariant: 'C14',
    cause: 'no cause',
    parts: () => ({ ...noPlantedParts, engine: stopsFirst() }),
    walk: walkOf('', update),
  },
  {
    name: 'an engine that shows a running container as restarting',
    invariant: 'C15',
    parts: () => ({ ...noPlantedParts, engine: showsRestarts }),
    walk: walkOf('uploads', { ...update, checkpoint: true }),
  },
  {
    name: 'a deploy that does not end a schedule',
    invariant: 'C16',
    cause: 'a release without the key',
    parts: () =>
      deploysAs((project) =>
        project.updates.Schedules.web ? project : { ...project, updates: undefined },
      ),
    walk: walkOf(
      '',
      { kind: 'setUpdates', setting: applyAtOnce },
      { kind: 'setUpdates', setting: '' },
      newSite,
      { kind: 'outdated' },
    ),
  },
  {
    name: 'a plain deploy that follows a moved tag',
    invariant: 'C16',
    cause: 'a deploy changed an image',
    parts: () =>
      deploysAs((project) => ({
        ...project,
        services: project.services.map((one) => ({ ...one, pull: true })),
      })),
    walk: walkOf('', newSite, update),
  },
  {
    name: 'a drain that does not wait for a migration',
    invariant: 'C17',
    parts: () => {
      const deciders = () => standardDeciders().map(seesNoStacks);
      return { ...noPlantedParts, managerParts: { deciders } };
    },
    walk: overlapOf(migration, 'work', { kind: 'drain', node: 0 }),
  },
  {
    name: 'a scheduler that forgets a job which has waited for a move',
    invariant: 'C18',
    cause: 'a job',
    parts: () => withDecider('scheduler', forgetsWaiters),
    walk: overlapOf({ kind: 'move', node: 0 }, 'stop', { kind: 'job' }),
  },
];

/** Deploys a database with a migration. A second user then acts during the first action. */
function overlapOf(first: Action, phase: Moment['phase'], second: Action): Walk {
  const walk = walkOf('', first, second);
  const steps = walk.steps.with(-1, { ...walk.steps.at(-1), joins: { phase, afterMs: 0 } });
  return { ...walk, project: { ...walk.project, db, migrate: { version: 1, commits: 4 } }, steps };
}

function seesNoStacks(decider: Decider): Decider {
  if (decider.name === 'scheduler') return decider;
  return override(decider, {
    decide: (view, ...rest) => {
      const row = (table, key) => (table === Table.stacks ? undefined : view.row(table, key));
      return decider.decide(override(view, { row }), ...rest);
    },
  });
}

function forgetsWaiters(decider: Decider): Decider {
  return override(decider, {
    decide: (view, ...rest) =>
      [...view.tasks()].some((task) => taskError(task, view).startsWith('waiting for the '))
        ? noDecision
        : decider.decide(view, ...rest),
  });
}

/** Deploys a site with one replica, and then takes the actions. */
function walkOf(volume: string, ...actions: readonly Action[]): Walk {
  const program = { isChecked: false, startSeconds: 2, hasEarlyPort: false };
  return {
    project: { web: { image: 'site:1', version: 0, replicas: 1, volume, ...program } },
    visitMs: 1000,
    steps: [{ ...update, edit: {} }, ...actions].map((action, index) => ({
      id: `c${index + 1}`,
      action,
      saysYes: true,
      restMs: 15_000,
    })),
  };
}

function stopsFirst(): PlantedParts['engine'] {
  let stopLast: ((signal: AbortSignal) => Promise<void>) | undefined;
  return (engine) =>
    override(engine, {
      createContainer: async (name, body, signal) => {
        await stopLast?.(signal).catch(() => undefined);
        stopLast = (later) => engine.stopContainer(name, 0, later);
        return await engine.createContainer(name, body, signal);
      },
    });
}

function showsRestarts(engine: EngineApi): EngineApi {
  return override(engine, {
    inspectContainer: async (container, signal) => {
      const details = await engine.inspectContainer(container, signal);
      const Status = details.State.Status.replace('running', 'restarting');
      return { ...details, State: { ...details.State, Status } };
    },
  });
}

/** Decides nothing for a while, once any task has been told to end. */
function delaysSuccessors(delayMs: number): (decider: Decider) => Decider {
  let wakeAtMs: number | undefined;
  return (decider) =>
    override(decider, {
      decide: (view, key, now, budget) => {
        if ([...view.tasks()].some(isEnding)) wakeAtMs ??= now.nowMs + delayMs;
        if (wakeAtMs === undefined || now.nowMs >= wakeAtMs)
          return decider.decide(view, key, now, budget);
        return wakeAtMs === Infinity ? noDecision : { ...noDecision, wakeAtMs };
      },
    });
}

function isEnding({ desiredState, reportedState }): boolean {
  return desiredState > TaskState.running && reportedState === TaskState.running;
}

function dropsMounts(engine: EngineApi): EngineApi {
  return override(engine, {
    createContainer: (name, body, signal) => {
      const HostConfig = { ...body.HostConfig, Mounts: [] };
      const isFirst = body.Env?.includes('VERSION=0') === true;
      return engine.createContainer(name, isFirst ? body : { ...body, HostConfig }, signal);
    },
  });
}

function breaksVariables(engine: EngineApi): EngineApi {
  return override(engine, {
    createContainer: (name, body, signal) => {
      const Env = body.Env?.includes('VERSION=0')
        ? body.Env
        : ['DEFECT=crashes', ...(body.Env ?? [])];
      return engine.createContainer(name, { ...body, Env }, signal);
    },
  });
}

/** Reports a container as exited once it was asked to stop. */
function hidesStopped(engine: EngineApi): EngineApi {
  const stopped = new Set<string>();
  return override(engine, {
    stopContainer: async (container) => void stopped.add(container),
    inspectContainer: async (container, signal) => {
      const details = await engine.inspectContainer(container, signal);
      const isHidden = [container, details.Id, details.Name.slice(1)].some((one) =>
        stopped.has(one),
      );
      return isHidden ? { ...details, State: { ...details.State, Status: 'exited' } } : details;
    },
  });
}

function reportsAs(real: string, State: string, Cause?: string): PlantedParts {
  return withStacks((stacks) => ({
    status: async (...all) => {
      const status = await stacks.status(...all);
      const failure = Cause && { Failure: { Service: 'web', Cause, TimedOut: false, TaskIDs: [] } };
      return status.State === real && status.Number > 1 ? { ...status, State, ...failure } : status;
    },
  }));
}

function deploysAs(change: (project: Project) => Project): PlantedParts {
  return withStacks((stacks) => ({
    deploy: (caller, name, project, ...rest) =>
      stacks.deploy(caller, name, change(project), ...rest),
  }));
}

function withStacks(methods: (stacks: StackApi) => Partial<StackApi>): PlantedParts {
  const api = (all: ClusterApi) =>
    override(all, { stacks: override(all.stacks, methods(all.stacks)) });
  return { ...noPlantedParts, api };
}

function listsProblems(
  change: (all: readonly Problem[]) => readonly Problem[],
): PlantedParts['api'] {
  return (api) => {
    const list = async (context) => change(await api.problems.list(context));
    return override(api, { problems: override(api.problems, { list }) });
  };
}
