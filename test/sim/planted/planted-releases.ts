import type { EngineApi } from '../../../common/ports/engine-api.ts';
import { noDecision, type Decider } from '../../../manager/store/decider.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import type { Problem } from '../../../proto/http/problems.ts';
import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import type { StackApi } from '../../../proto/ports/stack-api.ts';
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
}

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
    parts: () => withDecider('scheduler', placesNoSuccessor),
  },
  {
    name: 'a status that lists nothing while no successor is placed',
    invariant: 'C6',
    parts: () => ({ ...withDecider('scheduler', placesNoSuccessor), api: listsProblems(() => []) }),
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
    parts: () => withDecider('scheduler', placesNoSuccessor),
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
  },
];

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

/** Stops deciding once any task has been told to end. */
function placesNoSuccessor(decider: Decider): Decider {
  let isOver = false;
  return override(decider, {
    decide: (view, key, now, budget) => {
      isOver ||= [...view.tasks()].some(
        (task) => task.desiredState > TaskState.running && task.reportedState === TaskState.running,
      );
      return isOver ? noDecision : decider.decide(view, key, now, budget);
    },
  });
}

function reportsAs(real: string, State: string): PlantedParts {
  return withStacks((stacks) => ({
    status: async (...all) => {
      const status = await stacks.status(...all);
      return status.State === real && status.Number > 1 ? { ...status, State } : status;
    },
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
