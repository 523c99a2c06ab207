// Stores a planned release. Under the stack's lock it creates the networks, files and parts, and then one change set starts it.
import type { RequestContext } from '../../../common/ports/api-call.ts';
import { actorName } from '../../../common/ports/identity.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import {
  newPartDependency,
  newRelease,
  newReleasePart,
  newReleasePartSpec,
  newStack,
  newStackLock,
  newStackMemory,
  newStackReleases,
  PartAction,
  ReleaseState,
  Table,
  type Release,
  type StackMemory,
  type StackOrigin,
  type StackCommand,
  type DataRollback,
  newDataHold,
} from '../../../proto/gen/objects.ts';
import { newServiceSpec } from '../../../proto/gen/specs.ts';
import { conditionOf } from './rules/condition.ts';
import { volumesOfStack } from '../data/rules/stack-volumes.ts';
import {
  lastNumberOf,
  latestRelease,
  putReleases,
  readReleases,
  servicesOfStack,
  allReleases,
} from '../rules/stack.ts';
import { withSetByHand } from '../../images/updates/rules/checks.ts';
import { readServiceSpec } from '../../orchestrator/slot/drafts.ts';
import { networksOf } from '../../specs/services/host-sharing.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import { createOp, homeOf, putOp, readOf } from '../../store/ops.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import {
  submitAnyway,
  submitChange,
  type Change,
  type SubmitParts,
} from '../../proposer/submit.ts';
import { nextOrigin } from '../plan/origin.ts';
import type { Naming } from '../plan/objects.ts';
import { isRestorable, type ServicePlan } from '../plan/service.ts';
import { basisOf, type Planned } from '../plan/plan.ts';
import { isRestoring } from '../../store/cluster-restore.ts';
import { nextPreview } from '../previews/plan-preview.ts';
import { deadlines } from '../../deadlines.ts';
import type { LockPurpose } from '../../operations/activities.ts';
import { onStack, rulingOn } from '../../operations/ruling.ts';
import { releaseKind } from '../../operations/turns.ts';
import { withoutServices } from '../commands/rules/commands.ts';
import { putRecord } from '../variables/plan-variables.ts';
import { currentData } from '../data/rules/data-record.ts';
import { objectsOfStack } from './cleanup.ts';
import { unpinOps } from '../../images/rules/image-pin.ts';
import { withoutHistory } from '../checkpoints/rules/held.ts';
import { busyText, requestObstacle } from '../busy.ts';
import { objectIdsOf } from '../rollback/kept-objects.ts';

/** The reason of the change sets that the timeline leaves out. */
const stagingReason = 'release staging';

const timeoutMsDefault = 600_000;
/** Bounds of what a client can make the managers store. */
const answersMax = 100;
const answerLengthMax = 512;

export interface StagingParts extends SubmitParts, Naming {
  readonly nowMs: () => number;
}

export interface Staged extends Planned {
  /** 0 for the default. */
  readonly timeoutMs: number;
  readonly answers: readonly string[];
  readonly rollbackTo: number;
  readonly isForOneOff?: boolean | undefined;
  /** Replaces fields of the new release. */
  readonly release?: Partial<Release>;
  /** Is called again under the lock. @throws ShoalError if the release may no longer start */
  readonly confirm?: (view: StoreView) => void;
  readonly data?: DataRollback | undefined;
  readonly origin: StackOrigin | undefined;
  readonly noteDigests?: readonly string[] | undefined;
  readonly pathClasses: ReadonlyMap<string, string>;
  readonly pathStates: ReadonlyMap<string, string>;
}

const actions: Readonly<Record<ServicePlan['action'], PartAction>> = {
  create: PartAction.partCreate,
  update: PartAction.partUpdate,
  restart: PartAction.partUpdate,
  replace: PartAction.partReplace,
  unchanged: PartAction.partUnchanged,
  remove: PartAction.partRemove,
  orphan: PartAction.partOrphan,
};

type MemoryChange = Partial<Omit<StackMemory, 'names'>> & Pick<Planned, 'names'>;

type LockedChange<Result> = (view: StoreView, stack: StackRow) => Change<Result>;

/** The exclusive right to change a stack. Every write under it fails once the leader has taken it away. */
export class StackLock {
  readonly id: string;
  readonly #parts: StagingParts;
  readonly #context: RequestContext;
  readonly #stack: string;
  readonly #purpose: LockPurpose;
  #renewal: Promise<void> | undefined;

  constructor(
    parts: StagingParts,
    context: RequestContext,
    stack: string,
    purpose: LockPurpose = 'staging',
  ) {
    this.id = parts.newId();
    this.#purpose = purpose;
    this.#parts = parts;
    this.#context = context;
    this.#stack = stack;
  }

  /**
   * Takes the lock and runs `work`, whose last write must give it back.
   *
   * @param prepare checks the stack, and returns its history under the lock
   * @param submit `submitAnyway` for a removal
   */
  async hold<Result>(
    prepare: (view: StoreView, stack: StackRow | undefined) => readonly Release[],
    work: () => Promise<Result>,
    submit: typeof submitChange = submitChange,
  ): Promise<Result> {
    try {
      await submit(this.#parts, this.#context, (view) => this.#take(view, prepare));
      return await work();
    } catch (error) {
      await this.#giveUp();
      throw error;
    }
  }

  /** Submits a change on the condition that the lock is still held. */
  async write<Result>(compute: LockedChange<Result>): Promise<Result> {
    await this.renew();
    return await this.#submit(compute, this.#context);
  }

  /** Reports progress: the request lives on, and so does its lock. Writes only once a third of the lock's time has passed. */
  async renew(): Promise<void> {
    this.#context.advanced?.();
    const held = this.#parts.proposer.view.row(Table.stacks, this.#stack)?.releases.lock;
    const untilMs = this.#parts.nowMs() + deadlines.stackLockMs;
    if (held?.id !== this.id || untilMs - held.untilMs < deadlines.stackLockMs / 3) return;
    const extend: LockedChange<void> = (_, stack) =>
      stagingChange([putReleases(stack, { lock: { ...held, untilMs } })]);
    this.#renewal ??= this.#submit(extend, this.#context).finally(
      () => (this.#renewal = undefined),
    );
    await this.#renewal;
  }

  #submit<Result>(compute: LockedChange<Result>, context: RequestContext): Promise<Result> {
    return submitAnyway(this.#parts, context, (view) => {
      const stack = view.row(Table.stacks, this.#stack);
      if (stack?.releases.lock?.id !== this.id)
        throw new ShoalError('conflict', 'the request took too long and was given up: try again');
      const change = compute(view, stack);
      return { ...change, reads: [...change.reads, readReleases(stack)] };
    });
  }

  #take(view: StoreView, prepare: Parameters<StackLock['hold']>[0]): Change<void> {
    const stack = view.row(Table.stacks, this.#stack);
    const history = prepare(view, stack);
    const lock = newStackLock({
      id: this.id,
      purpose: this.#purpose === 'staging' ? '' : this.#purpose,
      untilMs: this.#parts.nowMs() + deadlines.stackLockMs,
    });
    if (stack !== undefined) {
      const lists = history[0] ? { history } : withoutHistory(view, stack, this.#parts.nowMs());
      const change = stagingChange([putReleases(stack, { ...lists, lock, isForCommands: false })]);
      return { ...change, reads: [readReleases(stack)], needsFreshView: true };
    }
    const memory = newStackMemory({ nameKey: this.#parts.key });
    const releases = newStackReleases({ lock });
    const value = newStack({ id: this.#stack, memory, releases });
    const reads = [readOf({ ...homeOf.stackReleases, key: this.#stack }, 0)];
    return { ...stagingChange([createOp({ kind: 'stack', value })]), reads, needsFreshView: true };
  }

  /** Frees the stack at once, also when the client has gone. If that fails, the lock expires. */
  async #giveUp(): Promise<void> {
    const { view } = this.#parts.proposer;
    if (view.row(Table.stacks, this.#stack)?.releases.lock?.id !== this.id) return;
    const context = { ...this.#context, signal: new AbortController().signal };
    const unlock: LockedChange<void> = (_, stack) =>
      stagingChange([putReleases(stack, { lock: undefined })]);
    await orUndefined(this.#submit(unlock, context));
  }
}

export function stagingChange(ops: readonly Op[]): Change<void> {
  return { reason: stagingReason, reads: [], claims: [], ops, result: undefined };
}

/** Stages and starts a release, and returns its number. @throws ShoalError `conflict` if the stack is busy or has changed */
export function startRelease(
  parts: StagingParts,
  context: RequestContext,
  staged: Staged,
): Promise<number> {
  const { plan, creations, services } = staged;
  const isScheduled = staged.release?.isScheduled === true;
  const kind = releaseKind({ data: staged.data, rollbackTo: staged.rollbackTo, isScheduled });
  const lock = new StackLock(parts, context, plan.Stack, isScheduled ? 'update-start' : 'staging');
  const checkBasis = (view: StoreView): void => {
    if (basisOf(view, plan.Stack, parts) !== plan.Basis) throw stalePlan(plan.Stack);
    staged.confirm?.(view);
  };
  const objectIds = (view: StoreView): Set<string> =>
    new Set(objectsOfStack(view, plan.Stack).map(({ id }) => id));
  const used = new Set(services.flatMap(({ spec }) => objectIdsOf(spec)));
  const reused = objectIds(parts.proposer.view).intersection(used);
  let earlierIds: readonly string[] = [];
  const prepare = (view: StoreView, stack: StackRow | undefined): readonly Release[] => {
    earlierIds = stack?.releases.commands.map(({ id }) => id) ?? [];
    if (isRestoring(view))
      throw new ShoalError('conflict', 'the cluster is still being restored: see "shoal status"');
    const ruling = rulingOn(view, onStack(kind, plan.Stack), parts.nowMs());
    const obstacle = isScheduled ? ruling.awaited[0] : requestObstacle(ruling);
    if (obstacle) throw new ShoalError('conflict', busyText(view, obstacle, parts.nowMs()));
    checkBasis(view);
    return stack?.releases.history ?? [];
  };
  return lock.hold(prepare, async () => {
    const isNetwork = (_: unknown, index: number): boolean =>
      plan.Creates[index]?.Kind === 'network';
    // Networks that are created together would choose the same subnet.
    for (const create of creations.filter(isNetwork)) await lock.write(create);
    await Promise.all([
      ...creations.filter((one, index) => !isNetwork(one, index)).map((one) => lock.write(one)),
      ...services.map((service, index) => stagePart(lock, plan.Stack, service, index)),
    ]);
    return await lock.write((view, stack) => {
      checkBasis(view);
      // Until the lock was taken, the leader could remove what only a failed release had used.
      if (!reused.isSubsetOf(objectIds(view))) throw stalePlan(plan.Stack);
      const release = newRelease({
        id: lock.id,
        actor: actorName(context.actor),
        role: context.role ?? '',
        startedAtMs: parts.nowMs(),
      });
      const begun = startChange(view, stack, { ...staged, key: parts.key, earlierIds }, release);
      const start = withSetByHand(view, stack, begun);
      if (staged.rollbackTo !== 0) return start;
      const unpins = services.flatMap(({ spec, before }) =>
        unpinOps(view, spec, before?.current.spec),
      );
      return { ...start, ops: [...start.ops, ...unpins] };
    });
  });
}

export function stalePlan(stack: string): ShoalError {
  const message = `the stack ${stack} has changed since the plan was made: plan it again`;
  return new ShoalError('conflict', message);
}

async function stagePart(
  lock: StackLock,
  stack: string,
  service: ServicePlan,
  index: number,
): Promise<void> {
  const { name, action, before, variables } = service;
  const id = `${lock.id}/${String(index).padStart(4, '0')}`;
  const keepsSpec = service.spec.oneOff ?? (action !== 'remove' && action !== 'orphan');
  const spec = newReleasePartSpec({
    stack,
    releaseId: lock.id,
    name,
    action: actions[action],
    service: keepsSpec ? service.spec : newServiceSpec({ name: service.spec.name }),
    serviceId: service.id,
    dependsOn: service.dependsOn.map(({ Service, Condition, Required, Restart }) =>
      newPartDependency({
        name: Service,
        condition: Condition,
        required: Required,
        restart: Restart,
      }),
    ),
  });
  await lock.write(() =>
    stagingChange([createOp({ kind: 'releasePart', value: newReleasePart({ id, spec }) })]),
  );
  if (variables !== undefined) await lock.write(() => stagingChange([putRecord(id, variables)]));
  if (before === undefined || !isRestorable(service)) return;
  // Two specs of the largest size do not fit one change set.
  const value = { kind: 'releaseBefore', value: before.current.spec } as const;
  await lock.write(() => stagingChange([putOp({ ...homeOf.releaseBefore, key: id }, value)]));
}

/** Whether a failure of the release is rolled back, and otherwise the names that it leaves reserved. */
function fallbackOf(
  view: StoreView,
  stack: StackRow,
  changed: readonly ServicePlan[],
  nowMs: number,
): Pick<Release, 'hasFallback' | 'addedNames'> {
  const latest = latestRelease(stack);
  const present = servicesOfStack(view, stack.id);
  // What a failed first release has left may have been repaired by hand since.
  const works = (row: ServiceRow): boolean =>
    isScheduled(row.current.spec) ||
    conditionOf(view, row, { sinceRevision: Infinity, nowMs }).isUp;
  const hasFallback =
    present.length > 0 && (latest?.state !== ReleaseState.releaseFailed || present.every(works));
  const addedNames = changed
    .filter(({ before }) => before === undefined)
    .map(({ name, spec }) => ({ name, networkIds: networksOf(spec) }));
  return { hasFallback, addedNames: hasFallback ? [] : addedNames };
}

function startChange(
  view: StoreView,
  stack: StackRow,
  staged: Staged & Pick<Naming, 'key'> & { readonly earlierIds: readonly string[] },
  begun: Release,
): Change<number> {
  const { services, timeoutMs, rollbackTo, pathClasses, pathStates, key, origin } = staged;
  const present = servicesOfStack(view, stack.id);
  const changed = services.filter(({ action }) => action !== 'unchanged' && action !== 'orphan');
  const release = {
    ...begun,
    number: lastNumberOf(stack.releases) + 1,
    summary: shortList(changed.map(({ name }) => name)) || 'no changes',
    timeoutMs: timeoutMs || timeoutMsDefault,
    isExtensible: timeoutMs === 0,
    isForOneOff: staged.isForOneOff === true,
    origin,
    rollbackTo,
    checkpoint: staged.checkpoint,
    data: staged.data,
    ...fallbackOf(view, stack, changed, begun.startedAtMs),
    ...staged.release,
  };
  const volumes = volumesOfStack(
    view,
    stack.id,
    services.map(({ spec }) => spec),
  );
  const history = [...allReleases(stack.releases), release];
  const preview = nextPreview(view, staged, begun.startedAtMs, begun.id);
  const answers = staged.answers
    .filter(({ length }) => length <= answerLengthMax)
    .slice(-answersMax);
  const data = currentData(view, stack);
  const copy = staged.copy ?? stack.memory.copy;
  // The user has agreed to start on the data as it is. A service that changes still waits for its spec.
  const { hold } = stack.releases;
  const serviceIds = changed.map(({ id }) => id).filter((id) => hold?.serviceIds.includes(id));
  const { noteDigests = stack.memory.noteDigests } = staged;
  const memory = { nameKey: key, volumes, data, pathClasses, pathStates, origin, noteDigests };
  const back = rollbackTo === 0 ? '' : ` as a rollback to release ${rollbackTo}`;
  return {
    reason: reasonAs('releaseStart', release.number, stack.id, back, release.summary),
    reads: [
      ...present.map((row) => readServiceSpec(row.id, row)),
      // A deploy that only changes a schedule takes no lock.
      readOf({ ...homeOf.stackMemory, key: stack.id }, stack.specVersion),
    ],
    claims: [],
    ops: [
      putMemory(stack, { ...memory, copy, updates: staged.updates, names: staged.names }),
      putReleases(stack, {
        history,
        removed: [],
        answers,
        preview,
        hold: hold && !staged.data ? newDataHold({ serviceIds }) : hold,
        commands: commandsAfter(stack, services, staged.earlierIds),
        lock: undefined,
      }),
    ],
    result: release.number,
  };
}

/** A deploy takes its services over from the commands that are older than its request. */
export function commandsAfter(
  { releases }: StackRow,
  services: readonly ServicePlan[],
  earlierIds?: readonly string[],
): readonly StackCommand[] {
  const ids = services.filter(({ action }) => action !== 'orphan').map(({ id }) => id);
  return releases.commands.flatMap((one) =>
    earlierIds?.includes(one.id) === false ? one : withoutServices([one], ids, 'release'),
  );
}

/** Changes what a stack remembers. Path classes and states are added to the known ones, and an unknown origin erases none. */
export function putMemory({ id, memory }: StackRow, change: MemoryChange): Op {
  const pathClasses = new Map([...memory.pathClasses, ...(change.pathClasses ?? [])]);
  const value = {
    ...memory,
    ...change,
    pathClasses,
    pathStates: new Map([...memory.pathStates, ...(change.pathStates ?? [])]),
    origin: nextOrigin(memory.origin, change.origin),
    updates: change.updates ?? memory.updates,
    names: change.names ?? memory.names,
  };
  return putOp({ ...homeOf.stackMemory, key: id }, { kind: 'stackMemory', value });
}

/** True if `putMemory` would change nothing about the paths. */
export function knowsPaths(
  memory: StackMemory | undefined,
  paths: Pick<Staged, 'pathClasses' | 'pathStates'>,
): boolean {
  return (['pathClasses', 'pathStates'] as const).every((key) =>
    [...paths[key]].every(([path, one]) => memory?.[key].get(path) === one),
  );
}
