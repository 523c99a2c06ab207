// Decides which problem causes which. Lost data and a lost quorum have no rule, so they always stand alone.
import { asId } from '../../../common/pure/ids.ts';
import type { Steps } from '../../../common/pure/steps.ts';
import { TaskState, VolumeOperationKind } from '../../../proto/gen/objects.ts';
import { problemId, transitionKinds, type ProblemKind } from '../../../proto/http/problems.ts';
import { tieOf } from '../../lifecycle/tie.ts';
import { servicesOfStack, stackOf } from '../../stacks/rules/stack.ts';
import { upSinceMs } from '../../specs/tasks/exits.ts';
import { isServing } from '../../specs/tasks/serving.ts';
import { slotTasks } from '../../specs/tasks/succession.ts';
import { dependenciesOf } from '../../store/dependency-label.ts';
import { isJobSpec } from '../../store/job.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { outageMs } from '../../traffic/route-judge.ts';
import { boundUses } from '../../volumes/rules/mounts.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { bestComeback } from './comeback.ts';
import { idOf, nodeSubject, type Finding, type ProblemSources } from './finding.ts';
import { isStalled } from '../../lifecycle/node-health.ts';
import { runtimeDependencies } from '../../stacks/rules/compose-dependencies.ts';
import { keepsVolumes } from '../../volumes/rules/holds.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';

/** An effect may be noticed this long before its cause. */
const detectionMs = 60_000;
/** How long clients may go on failing after their database has returned. */
const reconnectMs = 15_000;
/** The problems that take a node out of service. Each explains the later ones. */
const absences = ['maintenance', 'node-down', 'drained-node-down', 'reboot-unfinished'] as const;

interface Scope {
  readonly view: StoreView;
  readonly byId: ReadonlyMap<string, Finding>;
  /** The services that are down. */
  readonly outages: readonly Finding[];
  /** The recovery or drain that each task waits for, by task id. */
  readonly transitions: ReadonlyMap<string, Finding>;
}

type Rule = (one: Finding, scope: Scope) => Finding | undefined;

const ofOwnNode: Rule = (one, scope) => absenceOf([one.subject.ID], one, scope);
const ofAnyNode: Rule = (one, scope) => absenceOf(one.nodeIds ?? [], one, scope);
const ofAllNodes: Rule = (one, scope) =>
  one.nodeIds?.every((id) => absenceOf([id], one, scope)) ? ofAnyNode(one, scope) : undefined;

const ofCopies: Rule = (one, scope) => {
  const { nodeId = '', standby } = volumeRow(scope.view, one.subject.ID)?.home ?? {};
  return absenceOf([nodeId, standby?.nodeId ?? ''], one, scope);
};

/** After a failure, a volume's problem leads if its remedy starts the services again. */
const ofHome: Rule = (one, scope) => {
  const cause = ofCopies(one, scope);
  const row = volumeRow(scope.view, one.subject.ID);
  return cause?.kind !== 'maintenance' && row && bestComeback(scope.view, row) ? undefined : cause;
};

/** For problems that have many causes other than a node. */
const ofCopiesIfLater: Rule = (one, scope) => {
  const cause = ofCopies(one, scope);
  return cause && follows(one, cause) ? cause : undefined;
};

const ofTasks: Rule = (one, scope) =>
  scope.byId.get(one.awaits ?? '') ??
  scope.byId.get(problemId('image-missing', one.subject)) ??
  ofAnyNode(one, scope);

/** One task that has failed by itself keeps its service apart. */
const ofTransition: Rule = ({ taskIds = [] }, { transitions }) =>
  taskIds.every((id) => transitions.has(id)) ? transitions.get(taskIds[0] ?? '') : undefined;

const ofWaits: Rule = (one, scope) => ofTasks(one, scope) ?? ofTransition(one, scope);

/** Many starts at once make a node slow. */
const ofLoad: Rule = (one, { view, byId }) => {
  const cause = byId.get(problemId('node-recovering', one.subject));
  return cause && follows(one, cause) && !isStalled(view.node(asId(one.subject.ID)))
    ? cause
    : undefined;
};

const ofDrainedHome: Rule = (one, { view, byId }) => {
  const node = view.node(asId(volumeRow(view, one.subject.ID)?.home.nodeId ?? ''));
  return node && keepsVolumes(node)
    ? byId.get(problemId('node-draining', nodeSubject(node)))
    : undefined;
};

/** Many projects declare no dependencies, so a service of the stack counts too if it has lost its node or data. */
const ofService: Rule = (one, scope) => {
  const spec = scope.view.service(asId(one.subject.ID))?.current.spec;
  if (spec === undefined) return undefined;
  const needed = new Set(dependenciesOf(spec).map(({ name }) => name));
  const isNeeded = (down: Finding): boolean => {
    const other = scope.view.service(asId(down.subject.ID))?.current.spec;
    const isSibling = other && stackOf(spec) !== '' && stackOf(other) === stackOf(spec);
    if (needed.has(down.subject.Name)) return true;
    if (isSibling !== true || down === one) return false;
    return !!ofTasks(down, scope) || (!!ofTransition(down, scope) && uses(scope.view, spec, other));
  };
  return ofWaits(one, scope) ?? scope.outages.find((down) => follows(one, down) && isNeeded(down));
};

const rules: Readonly<Partial<Record<ProblemKind, Rule>>> = {
  'node-down': ofOwnNode,
  'drained-node-down': ofOwnNode,
  'reboot-unfinished': ofOwnNode,
  'node-recovering': ofOwnNode,
  'node-draining': ofOwnNode,
  'node-impaired': (one, scope) => ofOwnNode(one, scope) ?? ofLoad(one, scope),
  'node-unreachable': ofOwnNode,
  'quorum-at-risk': ofAllNodes,
  'address-at-risk': ofAnyNode,
  'image-missing': ofAnyNode,
  'rollback-image-missing': ofAnyNode,
  'files-missing': ofAnyNode,
  'global-service-empty': ofAnyNode,
  'volume-home-unavailable': ofHome,
  'volume-waiting': (one, scope) => ofCopies(one, scope) ?? ofDrainedHome(one, scope),
  'volume-writes-held': ofCopies,
  'standby-behind': ofCopies,
  'standby-unfit': ofCopies,
  'backup-failed': ofCopiesIfLater,
  'backup-log-behind': ofCopiesIfLater,
  'backup-overdue': ofCopiesIfLater,
  'service-down': ofService,
  'service-degraded': ofService,
  'service-crashing': ofService,
  'route-failing': ofService,
  'update-held': ofWaits,
  'job-stuck': ofWaits,
};

/** Maps the id of each effect to that of its direct cause. The links have no cycle. */
export function* linkCauses(
  view: StoreView,
  problems: ReadonlyMap<string, readonly Finding[]>,
): Steps<ReadonlyMap<string, string>> {
  const all = [...problems.values()].flat();
  const byId = new Map(all.map((one) => [idOf(one), one]));
  const outages = all.filter(({ kind }) => kind === 'service-down');
  const transitions = new Map(
    all
      .filter(({ kind }) => transitionKinds.has(kind))
      .flatMap((one) => one.taskIds?.map((id) => [id, one] as const) ?? []),
  );
  const scope = { view, byId, outages, transitions };
  const links = new Map<string, string>();
  const leadsTo = (from: string | undefined, to: string): boolean =>
    from !== undefined && (from === to || leadsTo(links.get(from), to));
  for (const [id, same] of problems) {
    const [cause, ...others] = same.map((one) => rules[one.kind]?.(one, scope));
    if (cause && others.every(Boolean) && !leadsTo(idOf(cause), id)) links.set(id, idOf(cause));
    yield;
  }
  return links;
}

/** True for failures that ended with the return of a service that has the stack's data. They would outlast their cause. */
export function hasEndedWithCause({ view, nowMs }: ProblemSources, finding: Finding): boolean {
  const { subject, sinceMs = Infinity, lastMs } = finding;
  const spec = view.service(asId(subject.ID))?.current.spec;
  if (lastMs === undefined || spec === undefined || stackOf(spec) === '') return false;
  // Failures after the return may go on, which shows only once the clients have had time to reconnect.
  const endedWith = (upMs: number): boolean =>
    upMs > sinceMs && lastMs < upMs + (nowMs < upMs + reconnectMs ? 0 : reconnectMs);
  return servicesOfStack(view, stackOf(spec))
    .filter(({ id, current }) => id !== subject.ID && !isJobSpec(current.spec))
    .flatMap(({ id }) => view.tasksOfService(id))
    .filter((task) => isServing(view, task) && tieOf(view, task).home !== 'free')
    .filter((task) => endedWith(upSinceMs(task)))
    .some((task) => !wasStoppedAfter(view, task, sinceMs + outageMs));
}

/** True if the task's slot ran until Shoal stopped it after `atMs`, as for a backup. That stop explains no older problem. */
function wasStoppedAfter(view: StoreView, task: TaskRow, atMs: number): boolean {
  // The task history may be off.
  const operations = boundUses(view, task).map(({ name }) => volumeRow(view, name)?.operation);
  const { operationBackup } = VolumeOperationKind;
  if (operations.some((one) => one?.kind === operationBackup && one.stoppedAtMs > atMs))
    return true;
  return slotTasks(view, task).some(
    (old) =>
      old.runningSinceMs > 0 &&
      old.reportedState === TaskState.shutdown &&
      Math.min(old.updatedAtMs, task.createdAtMs) > atMs,
  );
}

/** Without `depends_on`, a site or a service without mounts is taken to use the services of its stack that have mounts. */
function uses(view: StoreView, client: ServiceSpec, server: ServiceSpec): boolean {
  const declared = runtimeDependencies(view, client);
  if (declared.length > 0) return declared.some(({ name }) => name === server.name);
  const hasMounts = ({ task }: ServiceSpec): boolean => !!task?.container?.mounts.length;
  return hasMounts(server) && (client.route !== undefined || !hasMounts(client));
}

/** A failed node comes before one in maintenance. Maintenance explains nothing that is older. */
function absenceOf(ids: readonly string[], one: Finding, { byId }: Scope): Finding | undefined {
  const causes = ids.flatMap((ID) => {
    const [first, second] = absences.flatMap(
      (kind) => byId.get(problemId(kind, { Type: 'node', ID, Name: '' })) ?? [],
    );
    if (first?.kind !== 'maintenance' || follows(one, first)) return first ?? [];
    return second === undefined || follows(second, first) ? [] : second;
  });
  return causes.find(({ kind }) => kind !== 'maintenance') ?? causes[0];
}

function follows({ sinceMs = Infinity }: Finding, cause: Finding): boolean {
  return sinceMs >= (cause.sinceMs ?? 0) - detectionMs;
}
