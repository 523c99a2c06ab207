// Decides which of a release's one-way steps get a way back. `driver/database-return.ts` takes it.
import type { Op } from '../../../../proto/gen/changeset.ts';
import {
  CheckpointState,
  newDatabaseReturn,
  PartAction,
  type Release,
} from '../../../../proto/gen/objects.ts';
import { PublishMode, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import { nodeLocalNetworks } from '../../../allocator/attachments.ts';
import { imageOf } from '../../../images/rules/image-fetch.ts';
import { sharesOf } from '../../../specs/services/shares.ts';
import { putRelease } from '../../rules/stack.ts';
import { hasFeature } from '../../../store/levels.ts';
import type { PartRow, StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { slotsUsing } from '../../../volumes/rules/users.ts';
import { dataOfSpec, knownImages } from '../../data/rules/data-record.ts';
import { databaseData, leavesDirectory, stepOf } from '../../data/rules/database-changes.ts';
import { networkGuests } from '../../plan/rules/network-guests.ts';

const socketPaths = /^\/(?:var\/run|run|tmp)(?:\/|$)/;

/** Records the way back in the change set that gives a database its new version. */
export function returnOps(
  view: StoreView,
  stack: StackRow,
  release: Release,
  { spec, before }: PartRow,
): Op[] {
  const { checkpoint } = release;
  const { service: next, serviceId, action } = spec;
  if (!next || !before || action !== PartAction.partUpdate || stack.releases.hold) return [];
  if (!hasFeature(view, 'databaseReturns') || !release.hasFallback) return [];
  const images = knownImages(view, stack.id);
  const data = databaseData(view, stack.memory.data?.mounts ?? [], next);
  const step = data && !leavesDirectory(images, data) && stepOf(images, data);
  if (typeof step !== 'object' || step.kind === 'downgrade') return [];
  const names = new Set(dataOfSpec(view, before).flatMap(({ volume }) => volume || []));
  const kept = checkpoint?.state === CheckpointState.checkpointKept ? checkpoint.volumes : [];
  const volumes = kept.filter(({ name }) => names.has(name));
  if (volumes.length === 0 || volumes.length < names.size) return [];
  if (hasUnseenClients(view, serviceId, next)) return [];
  const way = newDatabaseReturn({ serviceId, image: imageOf(next), volumes });
  return [putRelease(stack, { ...release, returns: [...release.returns, way] })];
}

/** True if a client may reach the server or its files without the service's names and ports. */
export function hasUnseenClients(view: StoreView, serviceId: string, spec: ServiceSpec): boolean {
  const sharesFiles = dataOfSpec(view, spec).some(({ volume, target }) =>
    volume === ''
      ? socketPaths.test(target)
      : slotsUsing(view, volume).some(({ service }) => service.id !== serviceId),
  );
  const hasHostPort = spec.endpoint?.ports.some((one) => one.publishMode === PublishMode.host);
  const neighbours = [...sharesOf(spec), ...networkGuests(view, spec)];
  return (
    sharesFiles ||
    hasHostPort === true ||
    neighbours.length > 0 ||
    nodeLocalNetworks(view, spec).length > 0
  );
}
