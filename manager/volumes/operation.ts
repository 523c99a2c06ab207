import type { Op } from '../../proto/gen/changeset.ts';
import type { VolumeOperation, VolumeOperationKind } from '../../proto/gen/objects.ts';
import type { VolumeRow } from '../store/tables/volumes.ts';

/** One operation as its runner sees it. */
export interface OperationRun {
  /** The operation when this leader took it up. After a leader change its state may already be `operationStopping`. */
  readonly operation: VolumeOperation;
  /** The operation's volumes at that time, in order of name. They have one home, except in a data rollback. */
  readonly volumes: readonly VolumeRow[];
  /** Tells the tasks that mount the volumes to stop. If that has to wait for work on the data, it aborts the runner, which starts again later. */
  beginStop(): Promise<void>;
  /**
   * Calls `beginStop`, and resolves once the tasks at the volumes' home have ended. No task
   * starts there until the operation ends. Idempotent.
   * @throws ShoalError `unavailable` if the home is given up or was removed
   */
  stopTasks(): Promise<void>;
  /** Applies `change` to the current row of each volume in one change set, unless the operation has ended. */
  write(reason: string, change: (row: VolumeRow, nowMs: number) => readonly Op[]): Promise<void>;
  /**
   * Resolves once `isMet` holds for the current rows. It is asked after each change of the store, and may throw.
   * @throws ShoalError `cancelled` if the operation has ended
   */
  until(isMet: (volumes: readonly VolumeRow[]) => boolean, signal: AbortSignal): Promise<void>;
}

/**
 * Does the work of one kind of operation, and must be able to start again from the beginning.
 *
 * When it resolves, the keeper ends the operation and makes `toNodeId`, if set, the home. When it
 * throws a `ShoalError`, the operation fails with that message. `signal` aborts when the leadership
 * ends or the operation is cancelled.
 */
export type OperationRunner = (run: OperationRun, signal: AbortSignal) => Promise<void>;

export type OperationRunners = ReadonlyMap<VolumeOperationKind, OperationRunner>;
