import type { Clock } from '../../../common/ports/clock.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { ProposerPort } from '../../proposer/port.ts';
import { encodeBackupHead } from '../../store/backup.ts';
import { captureSnapshot } from '../../store/snapshot.ts';
import type { Store } from '../../store/store.ts';

export interface BackupParts {
  readonly proposer: Pick<ProposerPort, 'barrier'>;
  readonly store: Store;
  readonly clock: Clock;
}

/**
 * Returns an unencrypted backup that holds every write acknowledged before the call, on any manager. Writes continue meanwhile.
 * @throws ShoalError `lostQuorum`; `limitExceeded` if it would be too large to restore
 */
export async function takeBackup(
  { proposer, store, clock }: BackupParts,
  signal: AbortSignal,
): Promise<Uint8Array> {
  await proposer.barrier(signal);
  const head = encodeBackupHead(store.view, clock.wallMs());
  const snapshot = await encodeSnapshot(store, clock, signal);
  const slices = [head, ...snapshot];
  if (slices.reduce((bytes, { length }) => bytes + length, 0) > limits.backupBytes) {
    const message = `the state of the cluster is larger than a backup can be (${limits.backupBytes} bytes)`;
    throw new ShoalError('limitExceeded', message);
  }
  return concatBytes(slices);
}

/** Encodes the store as it is at the call, one slice per event-loop iteration. */
export async function encodeSnapshot(
  store: Store,
  clock: Clock,
  signal: AbortSignal,
): Promise<readonly Uint8Array[]> {
  const snapshot = captureSnapshot(store);
  const slices: Uint8Array[] = [];
  try {
    while (!snapshot.isDone) {
      slices.push(snapshot.encodeSlice(limits.snapshotSliceRows));
      await clock.sleep(0, signal);
    }
    return slices;
  } finally {
    snapshot.close();
  }
}
