import type { Clock } from '../../../common/ports/clock.ts';
import type { StreamOpener } from '../../../common/ports/streams.ts';
import { Capability } from '../../../common/pure/capabilities.ts';
import { isShoalError, type ErrorFields, ShoalError } from '../../../common/pure/errors.ts';
import type { Sha256 } from '../../../common/pure/hmac.ts';
import { asId } from '../../../common/pure/ids.ts';
import { newResticRepository, type ResticRepository } from '../../../proto/gen/backups.ts';
import { type BackupRepositorySpec } from '../../../proto/gen/objects.ts';
import { backupRepository } from '../rules/backups.ts';
import { nodeName } from '../rules/copies.ts';
import type { ProposerPort } from '../../proposer/port.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { withCommonFormat } from '../rules/old-restic.ts';
import { NodeBackupClient } from './node-client.ts';
import { volumeRepository } from './repositories.ts';
import { healthOf } from '../../lifecycle/node-health.ts';
import { nodeIs } from '../../store/node-status.ts';

const retryMs = 1000;
/** How often the end of a session renews a job's time for retries. */
const cutOffsMax = 3;

export interface NodeJobParts {
  readonly proposer: Pick<ProposerPort, 'view'>;
  readonly streams: StreamOpener;
  readonly sha256: Sha256;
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
  throw new ShoalError(
    'failedPrecondition',
    'the cluster has no backup repository: run "shoal volume repository set LOCATION"',
  );
}

export function jobNodeOf(node: NodeRow): JobNode {
  return { nodeId: node.id, nodeName: nodeName(node) };
}

/** Runs restic jobs on one node and one repository. Its errors name the node. */
export class NodeJobs {
  readonly #parts: Omit<NodeJobParts, 'sha256'>;
  readonly #node: JobNode;
  readonly #client: NodeBackupClient;

  /** Imports and exports need no `repository`. */
  constructor(
    parts: Omit<NodeJobParts, 'sha256'>,
    node: JobNode,
    repository: ResticRepository = newResticRepository(),
  ) {
    this.#parts = parts;
    this.#node = node;
    this.#client = new NodeBackupClient(
      parts.streams,
      node.nodeId,
      withCommonFormat(parts.proposer.view, repository),
    );
  }

  /** The jobs of a volume's repository. @throws ShoalError `failedPrecondition` if the cluster has none */
  static ofVolume(parts: NodeJobParts, node: JobNode, name: string): NodeJobs {
    const storage = requireStorage(parts.proposer.view);
    return new NodeJobs(parts, node, volumeRepository(storage, name, parts.sha256));
  }

  /**
   * @param retryForMs how long after the start a job that could not reach the node is repeated. The
   *   node's session may be moving to another manager. That time begins again when the end of a session cuts the job off,
   *   and when a suspect node returns.
   */
  async run<Result>(
    job: (client: NodeBackupClient) => Promise<Result>,
    signal: AbortSignal,
    retryForMs = 0,
  ): Promise<Result> {
    const { clock, proposer } = this.#parts;
    let untilMs = clock.nowMs() + retryForMs;
    for (let cutOffs = 0; ; await clock.sleep(retryMs, signal)) {
      if (retryForMs > 0 && healthOf(proposer.view.node(asId(this.#node.nodeId))) === 'suspect') {
        untilMs = clock.nowMs() + retryForMs;
        continue;
      }
      const name = this.#requireNode();
      try {
        return await job(this.#client);
      } catch (error) {
        signal.throwIfAborted();
        if (!isShoalError(error)) throw error;
        if (error.fields['isCutOff'] === true && cutOffs < cutOffsMax)
          [cutOffs, untilMs] = [cutOffs + 1, clock.nowMs() + retryForMs];
        const isTransient = ['unavailable', 'timeout', 'tooBusy'].includes(error.code);
        if (isTransient && clock.nowMs() < untilMs) continue;
        const code = isTransient ? 'unavailable' : error.code;
        throw new ShoalError(code, `node ${name}: ${error.message}`, {
          cause: error,
          fields: jobFields(error),
        });
      }
    }
  }

  /** Returns the node's name. */
  #requireNode(): string {
    const node = this.#parts.proposer.view.node(asId<'node'>(this.#node.nodeId));
    if (node === undefined)
      throw new ShoalError('unavailable', `node ${this.#node.nodeName} was removed`);
    const name = nodeName(node);
    if (nodeIs(node, 'suspect', 'down'))
      throw new ShoalError('unavailable', `node ${name} is down`);
    if (node.status.description?.capabilities.includes(Capability.volumes) === false)
      throw new ShoalError('notImplemented', `node ${name} runs an older release: upgrade it`);
    return name;
  }
}

/** The fields by which the manager judges a job's error. Others could change the API's response. */
function jobFields({ fields }: ShoalError): ErrorFields {
  const kept = Object.entries(fields).filter(
    ([key]) => key === 'isLasting' || key === 'outputLength',
  );
  return Object.fromEntries(kept);
}
