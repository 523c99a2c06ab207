// Decides which problem causes which. Lost data and a lost quorum have no rule, so they always stand alone.
import { asId } from '../../../common/pure/ids.ts';
import type { Steps } from '../../../common/pure/steps.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { problemId, type ProblemKind } from '../../../proto/http/problems.ts';
import { tieOf } from '../../lifecycle/tie.ts';
import { servicesOfStack, stackOf } from '../../releases/stack.ts';
import { upSinceMs } from '../../specs/exits.ts';
import { isServing } from '../../specs/serving.ts';
import { slotTasks } from '../../specs/succession.ts';
import { dependenciesOf } from '../../store/dependency-label.ts';
import { isJobSpec } from '../../store/job.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { outageMs } from '../../traffic/route-judge.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { idOf, type Finding, type ProblemSources } from './finding.ts';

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

/** For problems that have many causes other than a node. */
const ofCopiesIfLater: Rule = (one, scope) => {
  const cause = ofCopies(one, scope);
  return cause && follows(one, cause) ? cause : undefined;
};

const ofTasks: Rule = (one, scope) =>
  scope.byId.get(one.awaits ?? '') ??
  scope.byId.get(problemId('image-missing', one.subject)) ??
  ofAnyNode(one, scope);

/** Many projects declare no dependencies, so a service of the stack counts too if it has lost its node or data. */
const ofService: Rule = (one, scope) => {
  const spec = scope.view.service(asId(one.subject.ID))?.current.spec;
  if (spec === undefined) return undefined;
  const needed = new Set(dependenciesOf(spec).map(({ name }) => name));
  const isNeeded = (down: Finding): boolean => {
    const other = scope.view.service(asId(down.subject.ID))?.current.spec;
    const isSibling = other && stackOf(spec) !== '' && stackOf(other) === stackOf(spec);
    return needed.has(down.subject.Name) || (isSibling === true && !!ofTasks(down, scope));
  };
  return ofTasks(one, scope) ?? scope.outages.find((down) => follows(one, down) && isNeeded(down));
};

const rules: Readonly<Partial<Record<ProblemKind, Rule>>> = {
  'node-down': ofOwnNode,
  'drained-node-down': ofOwnNode,
  'reboot-unfinished': ofOwnNode,
  'node-impaired': ofOwnNode,
  'node-unreachable': ofOwnNode,
  'quorum-at-risk': ofAllNodes,
  'address-at-risk': ofAnyNode,
  'image-missing': ofAnyNode,
  'rollback-image-missing': ofAnyNode,
  'files-missing': ofAnyNode,
  'global-service-empty': ofAnyNode,
  'volume-home-unavailable': ofCopies,
  'volume-waiting': ofCopies,
  'volume-writes-held': ofCopies,
  'standby-behind': ofCopies,
  'standby-unfit': ofCopies,
  'backup-failed': ofCopiesIfLater,
  'backup-overdue': ofCopiesIfLater,
  'service-down': ofService,
  'service-degraded': ofService,
  'service-crashing': ofService,
  'route-failing': ofService,
  'update-held': ofTasks,
  'job-stuck': ofTasks,
};

/** Maps the id of each effect to that of its direct cause. The links have no cycle. */
export function* linkCauses(
  view: StoreView,
  problems: ReadonlyMap<string, readonly Finding[]>,
): Steps<ReadonlyMap<string, string>> {
  const all = [...problems.values()].flat();
  const byId = new Map(all.map((one) => [idOf(one), one]));
  const scope = { view, byId, outages: all.filter(({ kind }) => kind === 'service-down') };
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
  return slotTasks(view, task).some(
    (old) =>
      old.runningSinceMs > 0 &&
      old.reportedState === TaskState.shutdown &&
      Math.min(old.updatedAtMs, task.createdAtMs) > atMs,
  );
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
