// Which of a stack's data a checkpoint holds.
import { asId } from '../../../../common/pure/ids.ts';
import {
  newCheckpointVolume,
  newOmittedData,
  CheckpointState,
  DataPhase,
  ReturnPhase,
  type Checkpoint,
  type Release,
} from '../../../../proto/gen/objects.ts';
import { MountType, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import type { OmissionKind } from '../../../../proto/http/checkpoints.ts';
import { describeImpairment, isStalled } from '../../../lifecycle/node-health.ts';
import { nodeName } from '../../../specs/nodes/names.ts';
import { nodeIs } from '../../../store/node-status.ts';
import type { NodeRow } from '../../../store/rows.ts';
import type { VolumeRow } from '../../../store/tables/volumes.ts';
import type { StoreView } from '../../../store/view.ts';
import { activeOperation } from '../../../volumes/rules/changes.ts';
import { copiesOf, copyOn, homeName, homeNode } from '../../../volumes/rules/copies.ts';
import { isBound, mainSlotOf, usesOfNextTask } from '../../../volumes/rules/mounts.ts';
import { slotsUsing, slotUsesOf, tasksMounting, volumeRow } from '../../../volumes/rules/users.ts';
import { hasVanished, holdsData, vanishedText } from '../../../volumes/rules/vanished.ts';
import { mountsOf, writtenBy } from '../../data/rules/data-record.ts';
import { otherOwnerOf, volumesOfStack } from '../../data/rules/stack-volumes.ts';
import { partsOf, servicesOfStack, stackOf } from '../../rules/stack.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import { isUpgrading } from '../../rules/data-hold.ts';

const systemPath = /^\/(?:dev|proc|sys|run|var\/run|etc\/localtime|etc\/timezone)(?:\/|$)/;

export interface CheckpointScope extends Pick<Checkpoint, 'volumes' | 'omitted'> {
  /** Why no checkpoint can be taken now. */
  readonly obstacle: string | undefined;
}

/** Sorts what the stack's services and the specs of its next release mount. */
export function checkpointScope(
  view: StoreView,
  stack: string,
  next: readonly ServiceSpec[] = [],
): CheckpointScope {
  const services = servicesOfStack(view, stack);
  const specs = [...services.map(({ current }) => current.spec), ...next];
  const uses = [
    ...services.flatMap((one) => slotUsesOf(view, one)).flatMap((slot) => slot.uses),
    ...next.flatMap((spec) =>
      usesOfNextTask(view, { serviceId: '', spec, slot: mainSlotOf(view, spec) }),
    ),
  ].filter(({ name }) => !name.startsWith('/'));
  const own = volumesOfStack(view, stack, next);
  const ownsTemplates = specs
    .flatMap(mountsOf)
    .every(
      ({ source, volumeLabels: labels }) => !source.includes('{{') || stackOf({ labels }) === stack,
    );
  const rows = new Set<VolumeRow>();
  const omitted = new Map<string, OmissionKind>();
  const byName = Map.groupBy(uses, ({ name }) => name);
  for (const [name, all] of byName) {
    const row = all.some(isBound) ? volumeRow(view, name) : undefined;
    const isOwn = own.includes(name) || (ownsTemplates && all.some(({ isOfSlot }) => isOfSlot));
    const kind = isOwn ? omissionOf(view, stack, name, row) : 'external';
    if (kind && all.some(({ isReadOnly }) => !isReadOnly)) omitted.set(name, kind);
    if (!kind && row && isCreated(view, row)) rows.add(row);
  }
  for (const { type, source } of specs.flatMap(writtenBy))
    if (source && !byName.has(source) && !source.includes('.Task.Slot') && !systemPath.test(source))
      omitted.set(source, type === MountType.bind ? 'host-path' : 'external');
  return {
    volumes: [...rows].map(({ id: name, home: { nodeId, lineage, generation } }) =>
      newCheckpointVolume({ name, nodeId, lineage, generation }),
    ),
    omitted: [...omitted].map(([name, kind]) => newOmittedData({ name, kind })),
    obstacle: [...rows].map((row) => obstacleOf(view, row)).find(Boolean),
  };
}

function omissionOf(
  view: StoreView,
  stack: string,
  name: string,
  row?: VolumeRow,
): OmissionKind | undefined {
  const users = slotsUsing(view, name).map(({ service }) => stackOf(service.current.spec));
  if (otherOwnerOf(view, stack, name) || users.some((one) => one !== stack)) return 'shared';
  return !row && copiesOf(view, name).some(({ copy }) => holdsData(copy)) ? 'per-node' : undefined;
}

/** A home is chosen before its first task creates the volume. Data that has vanished while unused is created again. */
function isCreated(view: StoreView, row: VolumeRow): boolean {
  if (row.home.vanishedUnused) return false;
  if (row.home.hadData || copyOn(homeNode(view, row), row.id)) return true;
  return tasksMounting(view, row.id, row.home.nodeId).length > 0;
}

function obstacleOf(view: StoreView, row: VolumeRow): string | undefined {
  const node = homeNode(view, row);
  const place = `volume ${row.id} is on ${homeName(view, row)}`;
  if (node === undefined) return `${place}, which was removed`;
  if (nodeIs(node, 'down')) return `${place}, which is down`;
  if (isStalled(node)) return `${place}, and ${describeImpairment(node)}`;
  return hasVanished(view, row) ? vanishedText(view, row) : undefined;
}

/** The first node of the volumes that is down, or whose engine or disk does not answer. */
export function absentNodeOf(view: StoreView, volumes: Checkpoint['volumes']): NodeRow | undefined {
  return volumes
    .map(({ nodeId }) => view.node(asId<'node'>(nodeId)))
    .find((node) => node && (nodeIs(node, 'suspect', 'down') || isStalled(node)));
}

/** Names the node for which the checkpoint of a release waits. */
export function awaitedNodeText(
  view: StoreView,
  stack: string,
  release: Release,
): string | undefined {
  if (release.checkpoint?.state !== CheckpointState.checkpointTaking) return undefined;
  const node = absentNodeOf(view, scopeOfRelease(view, stack, release).volumes);
  return node && `node ${nodeName(node)}, which has data for the checkpoint`;
}

export function scopeOfRelease(view: StoreView, stack: string, release: Release): CheckpointScope {
  const source = release.checkpoint?.sourceStack;
  const next = source ? [] : partsOf(view, release).flatMap(({ spec }) => spec.service ?? []);
  return checkpointScope(view, source || stack, next);
}

/** The volumes that nodes copy for a release now: for its checkpoint, a one-way step, `--data` or `--data-from`. */
export function copiedVolumes(
  view: StoreView,
  stack: StackRow,
  release: Release,
): readonly { readonly name: string; readonly nodeId: string }[] {
  if (release.failure) return [];
  if (release.checkpoint?.state === CheckpointState.checkpointTaking)
    return scopeOfRelease(view, stack.id, release).volumes;
  if (release.data?.phase === DataPhase.dataStaging) return release.data.volumes;
  const stopped = release.returns.filter(
    (way) => way.phase === ReturnPhase.returnCopying || isUpgrading(way),
  );
  if (stopped.length > 0) return stopped.flatMap(({ volumes }) => volumes);
  return [...(stack.memory.copy?.unfilled.keys() ?? [])].flatMap((name) => {
    const operation = activeOperation(volumeRow(view, name));
    return operation ? { name, nodeId: operation.toNodeId } : [];
  });
}
