// Decides which of a release's one-way steps get a way back. `database-return.ts` takes it.
import type { Op } from '../../../../proto/gen/changeset.ts';
import {
  CheckpointState,
  newCheckpointVolume,
  newDatabaseReturn,
  PartAction,
  ReturnPhase,
  type DatabaseUpgrade,
  type Release,
} from '../../../../proto/gen/objects.ts';
import { PublishMode, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import { nodeLocalNetworks } from '../../../allocator/attachments.ts';
import { imageOf } from '../../../images/rules/image-fetch.ts';
import { sharesOf } from '../../../specs/services/shares.ts';
import { putRelease } from '../../rules/stack.ts';
import { hasFeature } from '../../../store/levels.ts';
import type { PartRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { slotsUsing, volumeRow } from '../../../volumes/rules/users.ts';
import { dataOfSpec, knownImages } from '../../data/rules/data-record.ts';
import { databaseData, leavesDirectory, stepOf } from '../../data/rules/database-changes.ts';
import { networkGuests } from '../../plan/rules/network-guests.ts';
import { upgradeOfPart } from '../../postgres-upgrade/rules/upgrades.ts';
import type { Moment } from '../../release/rules/extensions.ts';

const socketPaths = /^\/(?:var\/run|run|tmp)(?:\/|$)/;

/** Records the way back in the change set that gives a database its new version. */
export function returnOps(moment: Moment, part: PartRow): Op[] {
  const { view, stack, release } = moment;
  const upgrade = upgradeOfPart(view, stack, release, part);
  if (upgrade) return [putRelease(stack, withNewUpgrade(moment, part, upgrade))];
  const { spec, before } = part;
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

/** Even a release with nothing to return to is then rolled back, because the new version must not stay on the old files. */
function withNewUpgrade(
  { view, release, nowMs }: Moment,
  { spec: { service, serviceId } }: PartRow,
  upgrade: DatabaseUpgrade,
): Release {
  const { nodeId = '' } = volumeRow(view, upgrade.volume)?.home ?? {};
  const way = newDatabaseReturn({
    serviceId,
    image: service ? imageOf(service) : '',
    phase: ReturnPhase.returnUpgradeWanted,
    copyId: release.id + serviceId,
    volumes: [newCheckpointVolume({ name: upgrade.volume, nodeId })],
  });
  const upgrades = [...release.upgrades, { ...upgrade, startedAtMs: nowMs }];
  return { ...release, hasFallback: true, returns: [...release.returns, way], upgrades };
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
