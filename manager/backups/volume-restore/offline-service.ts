import { fileReferences } from '../../../common/pure/docker/file-references.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { newOfflineService, type OfflineService } from '../../../proto/gen/backups.ts';
import { newAssignment, newFileData } from '../../../proto/gen/dispatcher.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { MountType, newMount, type Mount } from '../../../proto/gen/specs.ts';
import { withClusterLogin } from '../../agents/dispatcher/task-login.ts';
import { withPin } from '../../images/rules/image-pin.ts';
import type { StoreView } from '../../store/view.ts';
import type { SlotUses } from '../../volumes/rules/users.ts';

/** Where a server writes its sockets, locks and logs. */
const runtimePath = /^\/(?:tmp|run|var\/(?:run|log|tmp))(?:\/|$)/;

/** What a node needs to run a slot's image beside its task. It can write to nothing that the task uses. */
export function offlineService(
  view: StoreView,
  { service, slot }: Pick<SlotUses, 'service' | 'slot'>,
  id: string,
): OfflineService {
  const { spec } = service.current;
  const task = spec.task && withClusterLogin(view, withPin(view, spec, spec.task));
  const container = task?.container && {
    ...task.container,
    mounts: task.container.mounts.map(harmless),
    trees: task.container.trees.map((tree) => ({ ...tree, writable: false })),
    shares: [],
  };
  const files = fileReferences(container).flatMap(({ kind, id: fileId }) => {
    const row = view.row(kind === 'secret' ? Table.secrets : Table.configs, fileId);
    return row
      ? newFileData({ id: fileId, data: row.content.data, templating: row.spec.templating })
      : [];
  });
  const assignment = newAssignment({
    taskId: id,
    serviceId: service.id,
    serviceName: spec.name,
    serviceLabels: spec.labels,
    slot,
    spec: task && { ...task, container },
  });
  return newOfflineService({ assignment, files });
}

/** A host path may hold the server's configuration, so it stays readable. A volume is replaced by an anonymous one. */
function harmless(mount: Mount): Mount {
  if (mount.type === MountType.tmpfs) return mount;
  if (mount.type === MountType.bind && !runtimePath.test(containerPathOf(mount.target)))
    return { ...mount, readOnly: true };
  return newMount({ type: MountType.volume, target: mount.target });
}
