import type { Log } from '../../common/ports/log.ts';
import type { Semaphore } from '../../common/run/semaphore.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import type { TaskStatus } from '../../proto/gen/objects.ts';
import type { LogShippers } from '../backups/rewind/shippers.ts';
import type { StartGuard } from '../volumes/start-guard.ts';
import type { TaskDatabases } from '../volumes/task-databases.ts';
import type { DrainProbes } from './connection-drain.ts';
import type { EarlyChecksParts } from './early-checks.ts';
import type { ReadinessParts } from './readiness.ts';
import type { RefusedStartsParts } from './refused-starts.ts';
import type { ShareParts } from './shares.ts';
import type { StartOrder } from './start-order.ts';
import type { TaskSecrets } from './task-secrets.ts';
import type { LogKeeper } from '../../common/ports/log-keeper.ts';

/** What a `TaskSet` is given and passes on to its runners. */
export interface NodeTaskParts extends EarlyChecksParts, DrainProbes, RefusedStartsParts {
  readonly secrets: TaskSecrets;
  readonly guard?: StartGuard | undefined;
  readonly databases?: TaskDatabases | undefined;
  readonly logShippers?: Pick<LogShippers, 'ofService'> | undefined;
  readonly logKeeper?: LogKeeper | undefined;
  /** Resolves when this node's routes and DNS know the task. @throws ShoalError `timeout` with the cause */
  readonly routed: (assignment: Assignment, signal: AbortSignal) => Promise<void>;
  readonly log: Log;
  /** Called with each new task status, to journal it, report it and update the local endpoints. */
  readonly report: (taskId: string, status: TaskStatus) => void;
}

export interface TaskRunnerParts extends NodeTaskParts, ReadinessParts, ShareParts {
  readonly order: StartOrder;
  /** Limits how many containers are being created and started at once. */
  readonly launches: Semaphore;
  /** Limits how many containers are being removed at once. */
  readonly removals: Semaphore;
}
