// The node that an import writes to, and the node that an export reads from.
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { VolumeOperationState } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import type { ExportQuery, ImportQuery } from '../../../proto/http/volume-archives.ts';
import { nodeName, nodeRefOf } from '../../specs/nodes/names.ts';
import { adoptionOf } from '../rules/adoption.ts';
import { activeOperation } from '../rules/changes.ts';
import { copiesOf, copyOn, homeName, homeNode } from '../rules/copies.ts';
import { seedRefusal } from '../rules/file-trees.ts';
import { adoptionHold, holdText, lostHomeHold, vanishedHold } from '../rules/holds.ts';
import { isBound } from '../rules/mounts.ts';
import { isHostPath } from '../rules/policy.ts';
import { imageVolumesOfSlot } from '../rules/slots.ts';
import { perNodeSlots, slotsUsing, volumeRow } from '../rules/users.ts';
import { commonMounts } from '../rules/databases/writers.ts';
import { firstRefusal, loadOf } from '../placement/destination.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { checkRestorable } from '../api/checks.ts';
import { checkVolumeName, planRestore } from '../../backups/volume-restore/restore-plan.ts';
import { databaseAtPath } from '../../../common/pure/volumes/databases.ts';
import { refuseIfPairSurvives } from '../../standby/rules/lost.ts';
import { isDown, isReporting } from '../../store/node-status.ts';

/**
 * A deploy, and a caller without the admin role, may import only where a seed would be accepted.
 * @throws ShoalError with the way out
 */
export function importNode(view: StoreView, query: ImportQuery, isAdmin: boolean): NodeRow {
  const { name, overwrite } = query;
  checkName(name);
  const row = volumeRow(view, name);
  checkRestorable(view, name);
  const node = usable(row ? nodeOfHome(view, row, query) : firstHome(view, query));
  if (overwrite !== true && copyOn(node, name)?.empty === false)
    throw new ShoalError(
      'conflict',
      `volume ${name} already has data on ${nodeName(node)}: "shoal volume import --overwrite" replaces it`,
    );
  const refusal = isAdmin && !query.stack ? '' : seedRefusal(view, name);
  if (refusal === '') return node;
  if (query.stack) throw new ShoalError('conflict', refusal);
  throw new ShoalError('permissionDenied', `${refusal}, so an import needs the admin role`);
}

/** The volume's last operation, if it has imported the same content or is doing so. */
export function earlierImport(
  view: StoreView,
  { name, source, overwrite }: ImportQuery,
): { readonly id: string; readonly node: NodeRow } | undefined {
  const row = volumeRow(view, name);
  if (!source || overwrite === true || row?.operation?.importSource !== source) return undefined;
  const { id, state, toNodeId } = row.operation;
  const node = homeNode(view, row);
  if (node?.id !== toNodeId) return undefined;
  const isThere =
    state === VolumeOperationState.operationDone && copyOn(node, name)?.empty === false;
  return isThere || activeOperation(row) !== undefined ? { id, node } : undefined;
}

/** Names the services whose tasks on other nodes have copies of their own. */
export function perNodeWarnings(view: StoreView, name: string, node: NodeRow): string[] {
  const services = perNodeSlots(view, name).map(({ service }) => service.current.spec.name);
  return [...new Set(services)].map(
    (service) =>
      `${service} has a copy of ${name} on each node: only its tasks on ${nodeName(node)} see the import`,
  );
}

/** @throws ShoalError with the way out */
export function exportNode(view: StoreView, { name, node }: ExportQuery): NodeRow {
  checkName(name);
  if (node) return usable(findNode(view, node));
  const row = volumeRow(view, name);
  if (row !== undefined) {
    const hold = lostHomeHold(view, row) ?? vanishedHold(view, row);
    if (hold !== undefined) throw refused(hold.reason);
    checkNoInnerDatabase(view, row);
    return usable(findNode(view, row.home.nodeId));
  }
  const copies = copiesOf(view, name);
  const filled = copies.filter(({ copy }) => !copy.empty);
  if (filled.length > 1) {
    const nodes = filled.map((one) => nodeName(one.node)).join(', ');
    throw refused(`volume ${name} has data on ${nodes}: choose a copy with --node`);
  }
  const only = filled[0] ?? copies[0];
  if (only === undefined) throw new ShoalError('notFound', `volume ${name} not found`);
  return usable(only.node);
}

/** A mount of `/var/lib/postgresql` looks as if it held the database, which is in the image's volume below it. */
function checkNoInnerDatabase(view: StoreView, row: VolumeRow): void {
  for (const { service, slot } of slotsUsing(view, row.id)) {
    const { spec } = service.current;
    const outer = commonMounts(spec).find(({ source }) => source === row.id);
    for (const { target, name } of imageVolumesOfSlot(view, spec, slot)) {
      const isInner = outer !== undefined && target.startsWith(`${containerPathOf(outer.target)}/`);
      if (!isInner || databaseAtPath(target) === undefined) continue;
      throw refused(
        `volume ${row.id} lacks the files in ${target}, a VOLUME of the image: export ${name} for those, or pass --node ${nodeRefOf(view, row.home.nodeId)} for the rest`,
      );
    }
  }
}

function checkName(name: string): void {
  if (isHostPath(name)) throw refused(`${name} is a host path, not a volume: copy it with rsync`);
  checkVolumeName(name);
}

function nodeOfHome(view: StoreView, row: VolumeRow, query: ImportQuery): NodeRow {
  const { name, overwrite } = query;
  const home = homeNode(view, row);
  const from = homeName(view, row);
  const node = query.node ? findNode(view, query.node) : home;
  if (home !== undefined && !isDown(home)) {
    if (node?.id === home.id) return home;
    throw refused(
      `the home of volume ${name} is ${from}: leave out --node, or move the volume first`,
    );
  }
  refuseIfPairSurvives(view, row);
  if (node === undefined || node.id === home?.id || overwrite !== true)
    throw refused(
      `the home of volume ${name}, ${from}, is not available: bring it back, or make sure that it is off and give up its data with "shoal volume import --overwrite --node NODE"`,
    );
  return planRestore(view, { name, to: node.id, ownNodeId: '' }).node;
}

function firstHome(view: StoreView, { name, node, defaultNode }: ImportQuery): NodeRow {
  const adoption = adoptionOf(view, name);
  if (adoption.kind === 'adopt') {
    if (!node || findNode(view, node).id === adoption.node.id) return adoption.node;
    throw refused(`volume ${name} is on ${nodeName(adoption.node)}: leave out --node`);
  }
  const hold = adoptionHold(view, name, adoption);
  if (hold !== undefined) throw refused(holdText(hold));
  const chosen = node || defaultNode;
  return chosen ? findNode(view, chosen) : suitableNode(view, name);
}

/** The home of the other volumes of its services, or else the least busy node on which they can run. */
function suitableNode(view: StoreView, name: string): NodeRow {
  const slots = slotsUsing(view, name);
  const [beside] = slots
    .flatMap(({ uses }) => uses.filter(isBound))
    .flatMap((use) => volumeRow(view, use.name) ?? [])
    .flatMap((row) => homeNode(view, row) ?? []);
  if (beside !== undefined) return beside;
  const lacksCopy = (node: NodeRow): number => Number(copyOn(node, name) === undefined);
  const [best] = view
    .nodes()
    .filter((node) => node.spec.availability === NodeAvailability.active)
    .filter((node) => isReporting(node) && firstRefusal(view, slots, node) === undefined)
    .toSorted(
      (left, right) =>
        lacksCopy(left) - lacksCopy(right) || loadOf(view, left) - loadOf(view, right),
    );
  if (best !== undefined) return best;
  throw refused(`no available node suits volume ${name} and its services: choose one with --node`);
}

function usable(node: NodeRow): NodeRow {
  const name = nodeName(node);
  if (!isReporting(node)) throw refused(`node ${name} or its Docker Engine is not available`);
  return node;
}
