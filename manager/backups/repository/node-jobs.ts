import type { Clock } from '../../../common/ports/clock.ts';
import type { StreamOpener } from '../../../common/ports/streams.ts';
import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import {
  newResticRepository,
  type BackupSnapshot,
  type ResticRepository,
} from '../../../proto/gen/backups.ts';
import { type BackupRepositorySpec } from '../../../proto/gen/objects.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { backupRepository } from '../rules/backups.ts';
import type { ProposerPort } from '../../proposer/port.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { withCommonFormat } from '../rules/old-restic.ts';
import { NodeBackupClient } from './node-client.ts';
import { wholeSnapshots } from '../rules/snapshot-sets.ts';
import { volumeRepository } from './repositories.ts';
import { naming, runStep, type StepPolicy } from '../../leader/node-step.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';

export interface NodeJobParts {
  readonly proposer: Pick<ProposerPort, 'view'>;
  readonly streams: StreamOpener;
  readonly clock: Clock;
}

/** The node that runs a job, with its name for the case that it was removed. */
export interface JobNode {
  readonly nodeId: string;
  readonly nodeName: string;
}

/** @throws ShoalError `failedPrecondition` if the cluster has no repository */
export function requireStorage(view: StoreView): BackupRepositorySpec {
  const row = backupRepository(view);
  if (row !== undefined) return row.spec;
  throw refused('the cluster has no backup repository: run "shoal volume repository set LOCATION"');
}

export function jobNodeOf(node: NodeRow): JobNode {
  return { nodeId: node.id, nodeName: nodeName(node) };
}

/** Runs restic jobs on one node and one repository. Its errors name the node. */
export class NodeJobs {
  /** For a step of another `NodeJobs` on the same node. */
  readonly client: NodeBackupClient;
  readonly #parts: NodeJobParts;
  readonly #node: JobNode;

  /** Imports and exports need no `repository`. */
  constructor(
    parts: NodeJobParts,
    node: JobNode,
    repository: ResticRepository = newResticRepository(),
  ) {
    this.#parts = parts;
    this.#node = node;
    this.client = new NodeBackupClient(
      parts.streams,
      node.nodeId,
      withCommonFormat(parts.proposer.view, repository),
    );
  }

  /** The jobs of a volume's repository. @throws ShoalError `failedPrecondition` if the cluster has none */
  static ofVolume(parts: NodeJobParts, node: JobNode, name: string): NodeJobs {
    const storage = requireStorage(parts.proposer.view);
    return new NodeJobs(parts, node, volumeRepository(storage, name));
  }

  /** Runs the job as one step, which by default is repeated only after a lost connection. */
  async run<Result>(
    job: (client: NodeBackupClient, signal: AbortSignal) => Promise<Result>,
    signal: AbortSignal,
    policy: StepPolicy = { repeat: 'reconnect' },
  ): Promise<Result> {
    const node = this.#parts.proposer.view.node(asId<'node'>(this.#node.nodeId));
    const name = node ? nodeName(node) : this.#node.nodeName;
    try {
      return await runStep(this.#parts, { ...policy, nodes: [this.#node], signal }, (inner) =>
        job(this.client, inner).catch(naming(name, inner)),
      );
    } catch (cause) {
      if (signal.aborted || !isShoalError(cause)) throw cause;
      throw jobError(cause);
    }
  }

  /** Runs a job for which a client waits. */
  query<Result>(
    job: (client: NodeBackupClient, signal: AbortSignal) => Promise<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    const { clock } = this.#parts;
    const durationMs = limits.backupQueryMs;
    const error = (): Error =>
      new ShoalError('unavailable', `the repository did not respond within ${durationMs / 1000} s`);
    return withStallLimit({ clock, durationMs, signal, error }, (inner) =>
      this.run((client) => job(client, inner), inner),
    );
  }
}

/** Drops the codes and fields for which the API would replace the message. */
function jobError(cause: ShoalError): ShoalError {
  const code = cause.code === 'timeout' || cause.code === 'tooBusy' ? 'unavailable' : cause.code;
  const kept = Object.entries(cause.fields).filter(
    ([key]) => key === 'isLasting' || key === 'outputLength',
  );
  return new ShoalError(code, cause.message, { cause, fields: Object.fromEntries(kept) });
}

/** What a request to the API needs in order to run jobs. */
export function jobPartsOf(parts: ControlParts): NodeJobParts {
  return { proposer: parts.proposer, streams: parts, clock: parts.ca.clock };
}

export function listSnapshots(
  parts: ControlParts,
  { node, name }: { node: NodeRow; name: string },
  signal: AbortSignal,
): Promise<readonly BackupSnapshot[]> {
  const jobs = NodeJobs.ofVolume(jobPartsOf(parts), jobNodeOf(node), name);
  return jobs.query((client, inner) => client.snapshots(inner), signal);
}

/** Like `wholeSnapshots`, for the partners of `newest`. */
export async function listWhole(
  snapshots: readonly BackupSnapshot[],
  newest: BackupSnapshot | undefined,
  list: (volume: string) => Promise<readonly BackupSnapshot[] | undefined>,
): Promise<readonly BackupSnapshot[]> {
  const listings = new Map<string, readonly BackupSnapshot[] | undefined>();
  for (const other of newest?.partners ?? []) listings.set(other, await list(other));
  return wholeSnapshots(snapshots, (other) => listings.get(other));
}
