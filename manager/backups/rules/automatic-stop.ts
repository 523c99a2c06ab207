// When a backup may stop the tasks, because the node finds that a pause would miss writes.
import { BackupLabel } from '../../../common/pure/labels/labels.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { hasFeature } from '../../store/levels.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { containerDatabases } from '../../volumes/rules/databases/seen-databases.ts';
import { tasksMounting, slotsBoundTo } from '../../volumes/rules/users.ts';
import { backupLabel, parseBackupMode } from './backup-labels.ts';
import { backupMethod } from './backup-method.ts';

export function mayStop(view: StoreView, volume: VolumeRow): boolean {
  const { success, failures = 0, requested = 0, served = 0 } = volume.backups ?? {};
  // The last snapshot may lack writes because a stop has lost them, so only a user tries again.
  if (success?.unsaved && success.stopReason && failures > 0 && requested <= served) return false;
  if (homeNode(view, volume)?.spec.availability === NodeAvailability.pause) return false;
  // The files that stand in for a failed dump are worth no outage.
  if (backupMethod(view, volume.id).mode === 'command') return false;
  const tasks = tasksMounting(view, volume.id, volume.home.nodeId);
  const isRuledOut = [
    ...slotsBoundTo(view, volume.id).map(({ service }) => service),
    ...tasks.flatMap(({ serviceId }) => view.service(serviceId) ?? []),
  ].some(
    (service) =>
      parseBackupMode(backupLabel(service.current.spec, BackupLabel.mode)) === 'pause' ||
      // The stop removes the container, and with it a database outside the volumes.
      containerDatabases(view, service).some(({ mount }) => mount === undefined),
  );
  return !isRuledOut && hasFeature(view, 'automaticStops');
}

/** True if the next backup will probably stop the tasks, as the last one did. */
export function expectsStop(view: StoreView, volume: VolumeRow): boolean {
  return Boolean(volume.backups?.success?.stopReason) && mayStop(view, volume);
}
