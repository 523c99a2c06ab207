// What the leader does for a pair unasked: it replaces a standby, and moves away from a home that is broken but connected.
import type { Op } from '../../../proto/gen/changeset.ts';
import { VolumeOperationKind } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { readNode } from '../../orchestrator/slot/drafts.ts';
import { occupancyOf, refusalsOf } from '../../reports/explain/trial.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { demandOf } from '../../scheduler/place-group.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isRestoring } from '../../store/cluster-restore.ts';
import type { Draft } from '../../store/decider.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import {
  beginOperation,
  putHome,
  readVolume,
  begunOperation,
} from '../../volumes/rules/changes.ts';
import { homeName, homeNode } from '../../volumes/rules/copies.ts';
import { usersOf } from '../../volumes/rules/groups/group-volumes.ts';
import { keepsVolumes } from '../../volumes/rules/holds.ts';
import { liveReports, standbyName, standbyNode } from '../rules/pairs.ts';
import { standbyState } from '../rules/state.ts';
import { replaceStandby } from '../rules/transitions.ts';
import { isDifferent } from '../rules/trust.ts';
import { pickStandby, whyNotStandby, whyOtherOwners } from './standby-node.ts';
import { readyStandby, sizesOf, whyStandbyNeeded } from './standby-swap.ts';
import { deadlines } from '../../deadlines.ts';
import { nodeIs, isReporting } from '../../store/node-status.ts';

/** A fault that follows the standby from node to node must not fill their disks with its former copies. */
const keptCopiesMax = 2;

/** Active pairs that are promoted together. */
export interface CaredGroup {
  readonly view: StoreView;
  readonly pairs: readonly VolumeRow[];
  readonly clusterMs: number;
  readonly newId: () => string;
  /** Notes that a fault of the group exists now, and says whether it has for so long. */
  readonly hasLasted: (fault: string, durationMs: number) => boolean;
}

/** Returns the group's next change, if it needs one. */
export function planCare(group: CaredGroup): Draft | undefined {
  const { view, pairs, hasLasted } = group;
  const isLost =
    pairs.some((row) => isBehind(view, row)) && hasLasted('standby', deadlines.standbyAwayMs);
  if (pairs.some((row) => begunOperation(row) !== undefined)) return undefined;
  const repair = endHandOver(group) ?? followRejoin(group) ?? leaveBrokenHome(group);
  if (repair !== undefined || isRestoring(view)) return repair;
  if (whyStandbyNeeded(view, pairs) !== undefined) return undefined;
  const nodes = [...new Set(pairs.map((row) => standbyNode(view, row)))];
  if (!isLost && nodes.length === 1 && mayStay(view, pairs, nodes[0])) return undefined;
  const apartFrom = ({ id }: NodeRow): readonly VolumeRow[] =>
    pairs.filter(({ home }) => home.standby?.nodeId !== id);
  const takesAll = (node: NodeRow): boolean =>
    whyNotStandby(view, apartFrom(node), sizesOf(apartFrom(node)), node) === undefined;
  const common = nodes.find(
    (node) => node && nodes.length > 1 && mayStay(view, pairs, node) && takesAll(node),
  );
  const target = common ?? nextStandby(view, pairs);
  if (typeof target === 'string') return undefined;
  const ops = apartFrom(target).map((row) =>
    putHome(row.id, replaceStandby(row, { node: target, copyId: group.newId() }, group.clusterMs)),
  );
  return draftOf(group, 'standby replaced', `on ${nodeName(target)}`, ops);
}

/** The node that would replace the standby, or why there is none. */
export function nextStandby(view: StoreView, pairs: readonly VolumeRow[]): NodeRow | string {
  const failing = pairs.find(
    (row) => isBehind(view, row) && !nodeIs(standbyNode(view, row), 'suspect', 'down'),
  );
  return pickStandby(view, pairs, sizesOf(pairs), ({ id, status }) => {
    if (pairs.some(({ home }) => home.standby?.nodeId === id)) return 'it has the standby now';
    const kept = status.description?.standby?.kept ?? [];
    return kept.filter(({ name, isImage }) => isImage && name === failing?.id).length >=
      keptCopiesMax
      ? 'it keeps earlier copies, which "shoal volume prune" removes'
      : undefined;
  });
}

function isBehind(view: StoreView, row: VolumeRow): boolean {
  return standbyState(view, row)?.state === 'behind';
}

/** A lack of room may pass, so it costs no full copy. */
function mayStay(view: StoreView, pairs: readonly VolumeRow[], node: NodeRow | undefined): boolean {
  if (node === undefined) return false;
  if (node.spec.availability === NodeAvailability.drain) return keepsVolumes(node);
  if (!isReporting(node)) return true;
  if (whyOtherOwners(pairs[0] && homeNode(view, pairs[0]), node) !== undefined) return false;
  const occupancy = occupancyOf(view, node);
  return usersOf(view, pairs)
    .filter(({ current }) => current.spec.oneOff === undefined)
    .flatMap(({ id, current: { spec } }) =>
      refusalsOf({ view, node, spec, demand: demandOf(view, id, spec), ...occupancy }),
    )
    .every(({ kind }) => !['constraints', 'platform', 'plugins', 'portAddresses'].includes(kind));
}

/** Lets the home serve again after a swap has failed or was cancelled. */
function endHandOver(group: CaredGroup): Draft | undefined {
  const ops = group.pairs.flatMap((row) => putHandOver(row, false));
  return ops.length === 0 ? undefined : draftOf(group, 'standby swap ended', '', ops);
}

/** Sets `isHandingOver`, unless it has that value. */
export function putHandOver({ id, home }: VolumeRow, isHandingOver: boolean): readonly Op[] {
  const pair = home.standby;
  if (pair === undefined || pair.isHandingOver === isHandingOver) return [];
  return [putHome(id, { ...home, standby: { ...pair, isHandingOver, epoch: pair.epoch + 1 } })];
}

/** Follows a machine that has joined again under a new id. A home's disk may be an old clone, so the copies are then compared first. */
function followRejoin(group: CaredGroup): Draft | undefined {
  const { view, pairs } = group;
  const ops = pairs.flatMap((row) => {
    const { id, home } = row;
    const pair = home.standby;
    if (pair === undefined) return [];
    const heir = (name: string, own: string): string | undefined =>
      view
        .nodes()
        .filter((node) => isReporting(node) && nodeName(node) === name)
        .filter((node) => node.id !== home.nodeId && node.id !== pair.nodeId)
        .find(({ status }) =>
          status.description?.standby?.kept.some(({ copyId }) => copyId === own),
        )?.id;
    // A clone may have the generation of the copy, and other content.
    const check = isDifferent(row) ? pair.check : undefined;
    const next = { ...pair, check, epoch: pair.epoch + 1 };
    const homeId =
      nodeIs(homeNode(view, row), 'suspect', 'down') && heir(homeName(view, row), pair.homeCopyId);
    if (homeId)
      return putHome(id, { ...home, nodeId: homeId, standby: { ...next, isDoubted: true } });
    const nodeId =
      nodeIs(standbyNode(view, row), 'suspect', 'down') &&
      heir(standbyName(view, row), pair.standbyCopyId);
    return nodeId ? putHome(id, { ...home, standby: { ...next, nodeId } }) : [];
  });
  return ops.length === 0 ? undefined : draftOf(group, 'standby copy found', '', ops);
}

/** The move is not marked as automatic, because its failure must not stop the tasks. */
function leaveBrokenHome(group: CaredGroup): Draft | undefined {
  const { view, pairs, hasLasted } = group;
  const home = pairs[0] && homeNode(view, pairs[0]);
  if (home === undefined) return undefined;
  const lacksDisk =
    pairs.some((row) => liveReports(view, row).home?.disk === 'Diskless') &&
    hasLasted('disk', deadlines.homeDiskAwayMs);
  const lacksEngine = !isReporting(home) && hasLasted('engine', deadlines.homeEngineAwayMs);
  const target = lacksDisk || lacksEngine ? readyStandby(view, pairs) : undefined;
  if (!isReporting(target)) return undefined;
  const ops = beginOperation(pairs, {
    id: group.newId(),
    kind: VolumeOperationKind.operationMove,
    startedAtMs: group.clusterMs,
    toNodeId: target.id,
  });
  const from = `from ${nodeName(home)}, whose ${lacksDisk ? 'disk' : 'Docker Engine'} has failed,`;
  return draftOf(group, 'volume move started', `${from} to ${nodeName(target)}`, ops);
}

function draftOf(
  { view, pairs }: CaredGroup,
  action: string,
  where: string,
  ops: readonly Op[],
): Draft {
  const names = pairs.map(({ id }) => id);
  const home = pairs[0] && homeNode(view, pairs[0]);
  const reads = [
    ...names.flatMap((name) => readVolume(view, name)),
    ...(home ? readNode(home.id, home) : []),
  ];
  return {
    reason: reasonWith(action, `${names.join(', ')} ${where}`.trim()),
    reads,
    claims: [],
    ops,
  };
}
