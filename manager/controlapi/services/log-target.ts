import type { LogOptions, LogSelector } from '../../../proto/ports/cluster-api.ts';
import type { LogTarget } from '../../agents/logbroker/log-reader.ts';
import { shortName, stackOf, partsOf, isMember, servicesOfStack } from '../../specs/stack.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { findTask } from '../tasks/task.ts';
import { findService } from './service.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { formatRfc3339 } from '../../../common/pure/rfc3339.ts';
import { ReleaseState, Table } from '../../../proto/gen/objects.ts';
import { isSameVersion } from '../../specs/same-container.ts';

export interface LogRequest {
  readonly target: LogTarget;
  readonly options: LogOptions;
  /** The short names of the release's services that no longer exist. */
  readonly removed?: readonly string[];
}

/** Resolves the names and the release in a request for logs. @throws ShoalError `notFound` */
export function logRequest(
  view: StoreView,
  selector: LogSelector,
  options: LogOptions,
): LogRequest {
  const target = logTarget(view, selector);
  if (selector.kind !== 'services' || selector.release === undefined || target.kind === 'task')
    return { target, options };
  const { stack = '', names = [] } = selector.later ?? {};
  const { includes, fromMs, toMs, removed } = spanOf(view, stack, selector.release);
  const since = Math.max(Number(options.since), fromMs / 1000).toFixed(3);
  const end = toMs ? formatRfc3339(1000 * Math.ceil(toMs / 1000)).replace('Z', '.000000000Z') : '';
  const [until = ''] = [end, options.filter?.until ?? ''].filter(Boolean).toSorted();
  const filter = { text: options.filter?.text ?? '', until };
  const follow = options.follow && until === '';
  return {
    target: { ...target, includes },
    options: { ...options, since, filter, follow },
    removed: names.length === 0 ? removed : [],
  };
}

/** A release's tasks are those that it has started or kept. It lasts until its rollback or its successor has ended; `toMs` is 0 until then. */
function spanOf(
  view: StoreView,
  stack: string,
  number: number,
): { includes: (task: TaskRow) => boolean; fromMs: number; toMs: number; removed: string[] } {
  const history = view.row(Table.stacks, stack)?.releases.history ?? [];
  const [release, ...later] = history.filter((one) => one.number >= number);
  if (release?.number !== number)
    throw new ShoalError('notFound', `stack ${stack} has no release ${number}`);
  const isUndone = release.failure !== undefined && release.hasFallback;
  const last = isUndone
    ? release
    : later.find(({ state }) => state !== ReleaseState.releaseRolledBack);
  const lastWriteMs = isUndone ? release.failedAtMs : (later[0]?.startedAtMs ?? Infinity);
  const specs = partsOf(view, release)
    .filter(isMember)
    .flatMap(({ spec }) => spec.service ?? []);
  const includes = ({ revision: { spec, writtenAtMs } }: TaskRow): boolean =>
    (writtenAtMs >= release.startedAtMs && writtenAtMs < lastWriteMs) ||
    specs.some((one) => one.name === spec.name && isSameVersion(one, spec));
  const present = servicesOfStack(view, stack).map(({ current }) => shortName(stack, current.spec));
  const named = [...specs.map((spec) => shortName(stack, spec)), release.failure?.service ?? ''];
  const removed = named.filter((name) => name && release.endedAtMs > 0 && !present.includes(name));
  return { includes, removed, fromMs: release.startedAtMs, toMs: last?.endedAtMs ?? 0 };
}

function logTarget(view: StoreView, selector: LogSelector): LogTarget {
  if (selector.kind === 'task') return { kind: 'task', id: findTask(view, selector.ref).id };
  const refs = selector.kind === 'services' ? selector.refs : [selector.ref];
  const ids = refs.map((ref) => findService(view, ref).id);
  if (selector.kind !== 'services' || selector.later === undefined)
    return { kind: 'services', ids };
  const { stack, names } = selector.later;
  const admits = ({ current: { spec } }: ServiceRow): boolean =>
    stackOf(spec) === stack &&
    spec.oneOff === undefined &&
    (names.length === 0 || names.includes(spec.name) || names.includes(shortName(stack, spec)));
  return { kind: 'services', ids, admits };
}
