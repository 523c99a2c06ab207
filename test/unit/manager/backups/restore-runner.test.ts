import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { restoreRunner } from '../../../../manager/backups/volume-restore/restore-runner.ts';
import { decodeBackupJob } from '../../../../proto/gen/backups.ts';
import {
  newCheckpointCopy,
  newVolumeOperation,
  Table,
  VolumeOperationState,
} from '../../../../proto/gen/objects.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { ignore, Rig } from '../../../lib/manager/data-rollback-rig.ts';

test.for([
  ['', ['stage', 'stage', 'stop', 'checkSwap', 'checkSwap', 'swap', 'swap']],
  ['checkSwap', ['stage', 'stage', 'stop', 'checkSwap', 'checkSwap', 'discard', 'discard']],
  ['stage', ['stage', 'stage', 'discard', 'discard']],
])('a restore swaps no volume before all can be (refused step: %j)', async ([refused, wanted]) => {
  const { proposer, view } = await Rig.after();
  const steps = [];
  const openStream = async ({ request }) => {
    const { kind, value } = decodeBackupJob(request).job;
    steps.push(kind);
    if (kind === refused && value.name === 'shop_uploads')
      throw new ShoalError('diskFull', 'no room');
    return { read: async () => undefined, end: ignore, close: ignore, [Symbol.dispose]: ignore };
  };
  const parts = {
    proposer,
    clock: new VirtualClock(),
    log: { at: ignore },
    streams: { openStream },
    subscribe: () => ignore,
  };
  const operation = newVolumeOperation({
    id: 'back',
    toNodeId: 'n1',
    state: VolumeOperationState.operationPreparing,
    source: newCheckpointCopy({ id: 'copy' }),
  });
  const volumes = view
    .rows(Table.volumes)
    .map((row) => ({ ...row, home: { ...row.home, nodeId: 'n1' } }));
  const { signal } = new AbortController();
  const run = { operation, volumes, stopTasks: async () => void steps.push('stop') };
  await Promise.allSettled([restoreRunner(parts, signal)(run, signal)]);
  expect(steps).toEqual(wanted);
});
