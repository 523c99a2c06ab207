import { CopyState, type CopyRecord } from '../../../proto/gen/objects.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { copiesOf, copyOn, homeName, homeNode, type ReportedCopy } from './copies.ts';
import { needsHome, usesOfTask } from './mounts.ts';
import { isHostPath } from './policy.ts';
import { possibleUsers } from './users.ts';
import { strayImages } from '../../standby/rules/stray.ts';
import { holderId, otherMachines } from '../../store/node-machines.ts';
import { nodeIs, isReporting } from '../../store/node-status.ts';

/** Where a volume without a home gets one. */
export type Adoption =
  /** No node has data, so the first task's node becomes the home. `preferred` has an empty copy. */
  | { readonly kind: 'new'; readonly preferred: NodeRow | undefined }
  | { readonly kind: 'adopt'; readonly node: NodeRow }
  /** A person must choose. `why` continues a sentence that begins with the volume. */
  | { readonly kind: 'choose'; readonly why: string }
  | { readonly kind: 'busy'; readonly node: NodeRow; readonly container: string };

/** A node that has, or may have, a copy. */
interface Holder {
  readonly node: NodeRow;
  readonly hasData: boolean;
  readonly record: CopyRecord | undefined;
  readonly foreignContainer: string;
}

/** A placed task that mounts the volume for writing. */
interface Writer {
  readonly task: TaskRow;
  readonly needsHome: boolean;
}

/** Decides which existing copy, if any, becomes the home of a volume that has none. */
export function adoptionOf(view: StoreView, name: string): Adoption {
  const writers = writersOf(view, name);
  const running = onlyNodeOf(view, writers);
  if (running !== undefined) return { kind: 'adopt', node: running };
  const holders = withoutSuperseded(view.nodes().flatMap((node) => holderOf(node, name, writers)));
  const busy = holders.find((one) => one.foreignContainer !== '' && isReporting(one.node));
  if (busy !== undefined)
    return { kind: 'busy', node: busy.node, container: busy.foreignContainer };
  const absent = holders.filter(({ node }) => !isReporting(node));
  if (absent.length > 0)
    return { kind: 'choose', why: `has a copy on ${namesOf(absent)}, which cannot be reached` };
  const filled = holders.filter(({ hasData }) => hasData);
  const [only] = filled;
  const images = strayImages(view, name);
  if (images.length > 0) {
    const plain = only === undefined ? '' : `, and other data on ${namesOf(filled)}`;
    return {
      kind: 'choose',
      why: `has the data of a former standby on ${namesOf(images)}${plain}`,
    };
  }
  if (only === undefined)
    return { kind: 'new', preferred: holders.length === 1 ? holders[0]?.node : undefined };
  if (filled.length > 1) return { kind: 'choose', why: `has data on ${namesOf(filled)}` };
  if ((only.record?.state ?? CopyState.copyLive) !== CopyState.copyLive)
    return { kind: 'choose', why: `has only a copy that a move left on ${namesOf(filled)}` };
  return { kind: 'adopt', node: only.node };
}

/**
 * Returns the copy that shows the stored home to be out of date: one of a later generation, as
 * after the restore of an old cluster backup, or the home's own copy on a node that has rejoined
 * under a new id, with the same hostname and hardware. A clone has that hostname too, so an admin
 * must name a successor on other hardware, and that of a home that has been cloned.
 */
export function newerCopy(view: StoreView, volume: VolumeRow): ReportedCopy | undefined {
  const [newest] = liveCopies(view, volume)
    .filter((one) => generationOf(one) > volume.home.generation)
    .toSorted((left, right) => generationOf(right) - generationOf(left));
  const home = homeNode(view, volume);
  if (home !== undefined && otherMachines(home).length > 0) return newest;
  const isRejoined = ({ node }: ReportedCopy): boolean =>
    nodeName(node) === homeName(view, volume) &&
    ['', holderId(node)].includes(volume.home.machineId);
  return newest ?? twinsOfLostHome(view, volume).find(isRejoined);
}

/**
 * Lists the copies with the same record as a lost home's. Under another hostname, such a copy may be
 * an old one, because a cloned disk has the record too.
 */
export function twinsOfLostHome(view: StoreView, volume: VolumeRow): readonly ReportedCopy[] {
  const { generation, nodeId } = volume.home;
  if (!nodeIs(homeNode(view, volume), 'suspect', 'down')) return [];
  return liveCopies(view, volume).filter(
    (one) => generationOf(one) === generation && one.node.id !== nodeId && isReporting(one.node),
  );
}

/** Only a promotion gives a pair another home. If the row is doubted, a plain copy of a later generation shows that the pair has ended. */
function liveCopies(view: StoreView, { id, home }: VolumeRow): readonly ReportedCopy[] {
  return copiesOf(view, id)
    .filter((one) =>
      one.copy.isPair
        ? home.standby !== undefined && one.node.id === home.nodeId
        : home.standby === undefined ||
          (home.standby.isDoubted && generationOf(one) > home.generation),
    )
    .filter(({ copy: { record } }) => record?.lineage === home.lineage && isLive(record));
}

function generationOf({ copy }: ReportedCopy): number {
  return copy.record?.generation ?? 0;
}

function isLive({ state }: CopyRecord): boolean {
  return state === CopyState.copyLive;
}

function writersOf(view: StoreView, name: string): readonly Writer[] {
  return possibleUsers(view, name)
    .flatMap(({ id }) => view.tasksOfService(id).filter(isPlaced))
    .flatMap((task) => {
      const use = usesOfTask(view, task).find((one) => one.name === name && !one.isReadOnly);
      return use === undefined ? [] : [{ task, needsHome: needsHome(use) }];
    });
}

/** The one node on which a service runs that has just been given a policy with homes. */
function onlyNodeOf(view: StoreView, writers: readonly Writer[]): NodeRow | undefined {
  const tasks = writers.filter((one) => one.needsHome && !isTerminal(one.task));
  const nodes = [...new Set(tasks.map(({ task }) => view.node(task.nodeId)))].filter(isReporting);
  return nodes.length === 1 ? nodes[0] : undefined;
}

/** Tasks are evidence where the inventory is not: it lags behind a writer, and omits host paths. A description that 0.2.0 stored has none. */
function holderOf(node: NodeRow, name: string, writers: readonly Writer[]): readonly Holder[] {
  const copy = copyOn(node, name);
  const isUnlisted = node.status.description?.volumes?.truncated !== false || isHostPath(name);
  const hasWriter = writers.some(
    ({ task }) =>
      task.nodeId === node.id && (!isTerminal(task) || (isUnlisted && task.runningSinceMs > 0)),
  );
  if (copy === undefined && !hasWriter) return [];
  const { record, foreignContainer = '' } = copy ?? {};
  return [{ node, hasData: hasWriter || copy?.empty === false, record, foreignContainer }];
}

/** Drops the copies for which a later home of the same lineage is known. */
function withoutSuperseded(holders: readonly Holder[]): readonly Holder[] {
  const supersedes = (later: CopyRecord | undefined, record: CopyRecord): boolean =>
    later?.lineage === record.lineage &&
    (later.generation > record.generation ||
      (later.generation === record.generation && isLive(later) && !isLive(record)));
  return holders.filter(
    ({ record }) => record === undefined || !holders.some((one) => supersedes(one.record, record)),
  );
}

function namesOf(holders: readonly Pick<Holder, 'node'>[]): string {
  return holders
    .map(({ node }) => nodeName(node))
    .toSorted()
    .join(', ');
}
