import { newestLevel } from '../../../manager/store/levels.ts';
import { createOp } from '../../../manager/store/ops.ts';
import {
  newBackupRepository,
  newClusterRestore,
  RestoreStage,
} from '../../../proto/gen/objects.ts';
import { putValue, type StoreFixture } from './store-fixture.ts';

/** Makes the store that of a rehearsal whose restore has ended. */
export function markRehearsal(fixture: StoreFixture, fields = {}): void {
  const cluster = fixture.view.cluster();
  if (cluster !== undefined) {
    const value = { ...cluster.lifecycle, level: newestLevel };
    fixture.change({ ops: [putValue(cluster.id, { kind: 'clusterLifecycle', value })] });
  }
  const restore = newClusterRestore({ rehearsal: true, stage: RestoreStage.stageEnded, ...fields });
  const value = newBackupRepository({ id: 'default', restore });
  fixture.change({ ops: [createOp({ kind: 'backupRepository', value })] });
}
