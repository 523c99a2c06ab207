import type { LogOptions, LogSelector } from '../../proto/ports/cluster-api.ts';
import type { KeptTask, LogTarget } from './broker/log-reader.ts';
import {
  allReleases,
  shortName,
  stackOf,
  partsOf,
  isMember,
  servicesOfStack,
  tasksOfRemoved,
} from '../stacks/rules/stack.ts';
import { isDown } from '../store/node-status.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { findTask } from '../controlapi/tasks/task.ts';
import { findService } from '../controlapi/services/service.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { formatRfc3339, parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import { ReleaseState, Table } from '../../proto/gen/objects.ts';
import { isSameVersion } from '../specs/tasks/same-container.ts';
import type { TimelineLine } from '../../proto/gen/changeset.ts';
import { removedSpan, type ReleaseSpan } from './release-span.ts';
import { keepsLogs } from './rules/log-keeping.ts';
import type { KeptQuery } from './kept-logs.ts';

export interface LogRequest {
  readonly target: LogTarget;
  readonly options: LogOptions;
  readonly removed?: ReleaseSpan['removed'];
  /** The removed services whose tasks still stop. Their logs can be read once the nodes keep them. */
  readonly leaving?: readonly string[];
  /** Selects a release's logs among the kept ones. */
  readonly selectKept?: (logs: readonly KeptTask[]) => readonly KeptTask[];
}

/** Which kept logs belong to a request. A service has those of the removed services with its stack and name. */
export function keptQuery(view: StoreView, selector: LogSelector, target: LogTarget): KeptQuery {
  const serviceIds = target.kind === 'services' ? target.ids : [];
  if (selector.kind === 'services') return { serviceIds, stack: '', names: [], ...selector.later };
  const spec = serviceIds[0] && view.service(serviceIds[0])?.current.spec;
  return { serviceIds, stack: spec ? stackOf(spec) : '', names: spec ? [spec.name] : [] };
}

/** Adds the kept logs that have lines of the requested time. */
export function withKept(request: LogRequest, logs: readonly KeptTask[]): LogTarget {
  const { target, options, selectKept } = request;
  const tasks = logs.filter(({ loss }) => loss === '');
  const kept = (selectKept?.(tasks) ?? tasks).filter((one) => isInRange(options, one));
  return target.kind === 'services' ? { ...target, kept } : target;
}

export function isInRange({ since, filter }: LogOptions, { firstMs, lastMs }: KeptTask): boolean {
  const untilMs = parseRfc3339(filter?.until ?? '') ?? Infinity;
  return lastMs + 1 >= 1000 * Number(since) && firstMs <= untilMs;
}

/** Resolves the names and the release in a request for logs. @throws ShoalError `notFound` */
export function logRequest(
  view: StoreView,
  selector: LogSelector,
  options: LogOptions,
  timeline: readonly TimelineLine[] = [],
): LogRequest {
  const target = logTarget(view, selector);
  if (selector.kind !== 'services' || target.kind === 'task') return { target, options };
  const { stack = '', names = [] } = selector.later ?? {};
  const leaving = leavingServices(view, { stack, names }, options);
  if (selector.release === undefined) return { target, options, leaving };
  const isRemoved = !view.row(Table.stacks, stack)?.releases.history.length;
  const span =
    (isRemoved && removedSpan(timeline, stack, selector.release)) ||
    spanOf(view, stack, selector.release);
  const { includes, fromMs, toMs, removed } = span;
  const since = Math.max(Number(options.since), fromMs / 1000).toFixed(3);
  const end = toMs ? formatRfc3339(1000 * Math.ceil(toMs / 1000)).replace('Z', '.000000000Z') : '';
  const [until = ''] = [end, options.filter?.until ?? ''].filter(Boolean).toSorted();
  const filter = { text: options.filter?.text ?? '', until };
  const follow = options.follow && until === '';
  return {
    target: { ...target, includes },
    options: { ...options, since, filter, follow },
    selectKept: (logs) => keptOfRelease(span, logs),
    leaving,
    removed: names.length === 0 ? removed : [],
  };
}

function leavingServices(
  view: StoreView,
  { stack, names }: Pick<KeptQuery, 'stack' | 'names'>,
  { filter }: LogOptions,
): readonly string[] {
  const untilMs = parseRfc3339(filter?.until ?? '') ?? Infinity;
  const specs = (stack === '' ? [] : tasksOfRemoved(view, stack))
    .filter((task) => task.createdAtMs <= untilMs && !isDown(view.node(task.nodeId)))
    .map(({ revision }) => revision.spec);
  return [...new Set(specs.filter((one) => isChosen(stack, names, one)).map(({ name }) => name))];
}

/** True for a service that has one of the short or full `names`, or for any if there are none. */
function isChosen(stack: string, names: readonly string[], spec: ServiceSpec): boolean {
  const isNamed = names.includes(spec.name) || names.includes(shortName(stack, spec));
  return spec.oneOff === undefined && (names.length === 0 || isNamed);
}

/** A kept log has no spec to compare. The release has kept the earlier tasks of a service for which it has started none. */
function keptOfRelease(span: ReleaseSpan, logs: readonly KeptTask[]): readonly KeptTask[] {
  const own = logs.filter(span.hasStarted);
  const changed = new Set(own.map(({ serviceName }) => serviceName));
  return [...own, ...logs.filter((log) => span.mayKeep(log) && !changed.has(log.serviceName))];
}

function spanOf(view: StoreView, stack: string, number: number): ReleaseSpan {
  const history = allReleases(view.row(Table.stacks, stack)?.releases);
  const [release, ...later] = history.filter((one) => one.number >= number);
  if (release?.number !== number)
    throw new ShoalError('notFound', `stack ${stack} has no release ${number}`);
  const isUndone = release.failure !== undefined && release.hasFallback;
  const last = isUndone
    ? release
    : later.find(({ state }) => state !== ReleaseState.releaseRolledBack);
  // The history may have dropped the next release.
  const nextMs =
    later[0] && (later[0].number > number + 1 ? release.endedAtMs : later[0].startedAtMs);
  const lastWriteMs = isUndone ? release.failedAtMs : (nextMs ?? Infinity);
  const specs = partsOf(view, release)
    .filter(isMember)
    .flatMap(({ spec }) => spec.service ?? []);
  const isOwn = (atMs: number): boolean => atMs >= release.startedAtMs && atMs < lastWriteMs;
  const includes = ({ revision: { spec, writtenAtMs } }: TaskRow): boolean =>
    isOwn(writtenAtMs) || specs.some((one) => one.name === spec.name && isSameVersion(one, spec));
  const present = servicesOfStack(view, stack).map(({ current }) => shortName(stack, current.spec));
  const named = [...specs.map((spec) => shortName(stack, spec)), release.failure?.service ?? ''];
  const unkept = specs.filter((spec) => !keepsLogs(spec)).map((spec) => shortName(stack, spec));
  return {
    includes,
    hasStarted: ({ releasedAtMs }) => isOwn(releasedAtMs),
    mayKeep: ({ releasedAtMs }) => !isUndone && releasedAtMs < release.startedAtMs,
    removed: named
      .filter((name) => name && release.endedAtMs > 0 && !present.includes(name))
      .map((name) => ({ name, isKept: !unkept.includes(name) })),
    fromMs: release.startedAtMs,
    toMs: last?.endedAtMs ?? 0,
  };
}

function logTarget(view: StoreView, selector: LogSelector): LogTarget {
  if (selector.kind === 'task') return { kind: 'task', id: findTask(view, selector.ref).id };
  const refs = selector.kind === 'services' ? selector.refs : [selector.ref];
  const ids = refs.map((ref) => findService(view, ref).id);
  if (selector.kind !== 'services' || selector.later === undefined)
    return { kind: 'services', ids };
  const { stack, names } = selector.later;
  const admits = ({ current: { spec } }: ServiceRow): boolean =>
    stackOf(spec) === stack && isChosen(stack, names, spec);
  return { kind: 'services', ids, admits };
}
