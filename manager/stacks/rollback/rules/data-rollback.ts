// What stands in the way of `stack rollback --data`, and what it waits for.
import { asId } from '../../../../common/pure/ids.ts';
import { shortList } from '../../../../common/pure/text/phrases.ts';
import {
  DataPhase,
  Table,
  type DataRollback,
  type Release,
} from '../../../../proto/gen/objects.ts';
import { isStalled, healthOf } from '../../../lifecycle/node-health.ts';
import { mustStop } from '../../../lifecycle/overlap.ts';
import { nodeNameOf } from '../../../specs/nodes/names.ts';
import { nodeIs } from '../../../store/node-status.ts';
import type { TaskRow } from '../../../store/rows.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { slotsUsing } from '../../../volumes/rules/users.ts';
import { activeRelease, partsOf, stackOf, allReleases } from '../../rules/stack.ts';
import { whyIncomplete } from '../../checkpoints/rules/retention.ts';
import { isPlaced, isTerminal } from '../../../store/task-state.ts';
import { wayBack } from '../../checkpoints/rules/advice.ts';
import { countsFromMs } from '../../release/rules/extensions.ts';

/** After the swap, a rollback that takes no step for this long is stuck. */
const stuckAfterMs = 120_000;

/** The stack's tasks that may have a running container, with those of one-offs and of removed services. */
export function unstoppedTasks(view: StoreView, stack: string): readonly TaskRow[] {
  const mayRun = (task: TaskRow): boolean =>
    mustStop(view, task) || (isPlaced(task) && !isTerminal(task) && isOnSuspect(view, task));
  return [...view.tasks()].filter((one) => stackOf(one.revision.spec) === stack && mayRun(one));
}

export function isOnSuspect(view: StoreView, { nodeId }: { readonly nodeId: string }): boolean {
  return healthOf(view.node(asId<'node'>(nodeId))) === 'suspect';
}

/** Why the data cannot return now. The plan asks, and so does the leader until it commits. */
export function dataObstacles(view: StoreView, stack: string, data: DataRollback): string[] {
  const { volumes } = data;
  const nodeIds = new Set([...volumes, ...unstoppedTasks(view, stack)].map(({ nodeId }) => nodeId));
  const away = [...nodeIds].flatMap((id) => {
    const node = view.node(asId<'node'>(id));
    if (!nodeIs(node, 'suspect', 'down') && !isStalled(node)) return [];
    const what = volumes.find(({ nodeId }) => nodeId === id)?.name ?? `a task of ${stack}`;
    return `node ${nodeNameOf(view, id)}, which has ${what}, is ${nodeIs(node, 'suspect', 'down') ? 'down' : 'impaired'}: see "shoal status"`;
  });
  const gap = whyIncomplete(view, { id: data.checkpointId, volumes });
  const steps = wayBack(view, volumes);
  const back = steps && `: first ${steps}`;
  const shared = volumes.flatMap(({ name }) => otherWriter(view, stack, name) ?? []);
  return [...away, ...(gap ? [gap + back] : []), ...shared];
}

function otherWriter(view: StoreView, stack: string, name: string): string | undefined {
  const other = slotsUsing(view, name)
    .filter(({ uses }) => uses.some((use) => use.name === name && !use.isReadOnly))
    .find(({ service }) => stackOf(service.current.spec) !== stack);
  return other && `service ${other.service.current.spec.name} now writes to volume ${name} too`;
}

/** What the stack's data rollback is doing; undefined once the data is in place. */
export function dataProgress(view: StoreView, stack: StackRow): string | undefined {
  const { phase = DataPhase.dataSwapped, volumes = [] } = activeRelease(stack)?.data ?? {};
  if (phase === DataPhase.dataSwapped) return undefined;
  if (phase === DataPhase.dataStopping) return `stopping all tasks of ${stack.id}`;
  const names = volumes.map(({ name, nodeId }) => `${name} on ${nodeNameOf(view, nodeId)}`);
  return `${phase === DataPhase.dataSwapping ? 'swapping' : 'preparing'} ${shortList(names)}`;
}

/** Says what a failed data rollback keeps stopped; undefined if nothing. */
export function heldText(view: StoreView, stack: StackRow | undefined): string | undefined {
  const { mixedVolumes = [], serviceIds = [] } = stack?.releases.hold ?? {};
  if (mixedVolumes.length > 0)
    return `${stack?.id} stays stopped, because only some of ${shortList(mixedVolumes)} may have been rolled back`;
  const names = serviceIds.flatMap(
    (id) => view.service(asId<'service'>(id))?.current.spec.name ?? [],
  );
  if (names.length === 0) return undefined;
  return `Shoal keeps ${shortList(names)} stopped, because the data was rolled back and the code was not`;
}

export function swapText(view: StoreView, stack: StackRow): string {
  return `is ${dataProgress(view, stack)}: follow it with "shoal stack wait ${stack.id}", or remove a node that is lost for good with "shoal node rm"`;
}

/** Why nothing may stop a release that has swapped its data: that would leave services stopped. */
export function whyUnstoppable(
  view: StoreView,
  stack: StackRow | undefined,
  nowMs: number,
): string | undefined {
  const release = activeRelease(stack);
  if (release?.data?.phase !== DataPhase.dataSwapped) return undefined;
  const steps = partsOf(view, release).map(({ updatedAtMs }) => updatedAtMs);
  if (nowMs >= Math.max(countsFromMs(release), ...steps) + stuckAfterMs) return undefined;
  return `is starting the services on the data that it has rolled back: follow it with "shoal stack wait ${stack?.id}". It can be stopped only after ${stuckAfterMs / 1000} s without progress`;
}

/** The last rollback that may have swapped a volume. */
export function lastCommitted({ releases }: StackRow): Release | undefined {
  return allReleases(releases).findLast(({ data }) => data && data.phase >= DataPhase.dataSwapping);
}

/** The last data rollback, if it has set aside the data of the release whose specs `release` has. */
export function setAsideBy(stack: StackRow, release: Release): Release | undefined {
  const { history } = stack.releases;
  const last = history.findLast(({ data }) => data?.phase === DataPhase.dataSwapped);
  if (!last?.data?.checkpointId) return undefined;
  const origin = history.reduceRight(
    (number, one) => (one.number === number && number > last.number && one.rollbackTo) || number,
    release.number,
  );
  return last.rollbackTo < origin && origin < last.number ? last : undefined;
}

/** The failed rollback that `data` repeats, if that one has set all the data aside. An undo returns to before it. */
export function firstAttempt({ releases }: StackRow, data: DataRollback): Release | undefined {
  if (data.formerRelease > 0) return undefined;
  const first = allReleases(releases).findLast(
    (one) => one.data?.formerRelease && one.data.stoppedAtMs,
  );
  const isWhole = first?.data?.phase === DataPhase.dataSwapped && first.data.before === data.before;
  return isWhole && first.failure ? first : undefined;
}

export function isUndoable(stack: StackRow, data: DataRollback): boolean {
  return data.formerRelease > 0 || firstAttempt(stack, data) !== undefined;
}

/** Warns a user who brings back one volume's part of what a data rollback has set aside. */
export function rollbackNotes(view: StoreView, volume: string, replacedId: string): string[] {
  return view.rows(Table.stacks).flatMap((stack) => {
    const release = allReleases(stack.releases).find(
      ({ data }) => data?.keepAs === replacedId && data.volumes.some(({ name }) => name === volume),
    );
    if (release?.data === undefined) return [];
    const note = `Release ${release.number} of ${stack.id} set that data aside, so it may not fit the running version or the other volumes.`;
    return release === lastCommitted(stack) && isUndoable(stack, release.data)
      ? `${note} "shoal stack rollback ${stack.id} --data --undo" brings them back together, but not after this command.`
      : note;
  });
}
