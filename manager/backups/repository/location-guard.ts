import { backupStream } from '../../../common/ports/backup-stream.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { ByteStream, StreamOpener, StreamTarget } from '../../../common/ports/streams.ts';
import { backoffMs } from '../../../common/pure/backoff.ts';
import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { Semaphore } from '../../../common/run/semaphore.ts';
import {
  BackupPass,
  decodeBackupJob,
  newStoreFileJob,
  type BackupJob,
} from '../../../proto/gen/backups.ts';
import type { BackupRepositorySpec } from '../../../proto/gen/objects.ts';
import { backupRepository } from '../rules/backups.ts';
import {
  claimFileName,
  highestClaim,
  isSameOwner,
  otherOwner,
  ownClaim,
  rankOf,
  rehearsalReadsOnly,
  whyReadOnly,
  type LocationClaim,
} from '../rules/location-owner.ts';
import { clusterRestore, isRehearsal } from '../../store/cluster-restore.ts';
import { homeOf, putOp, readOf } from '../../store/ops.ts';
import type { StoreView } from '../../store/view.ts';
import { LeaderWriter, type LeaderWriterParts, type Write } from '../../leader/leader-writer.ts';
import { withCommonFormat } from '../rules/old-restic.ts';
import { NodeBackupClient } from './node-client.ts';
import { ownerRepository } from './repositories.ts';

/** For this long after the claims were read, further jobs start without reading them. */
const confirmedForMs = 60_000;
const claimRetries = { firstMs: 1000, maxMs: 3_600_000 };
/** The wait before each attempt of a new leader's check. After a boot, the node's session and the network come up late. */
const checkDelaysMs = [5000, 15_000, 60_000, 300_000];

/** The jobs that write nothing to the location, not even a lock. Every other kind counts as a write. */
const readingJobs: ReadonlySet<string> = new Set<NonNullable<BackupJob['job']>['kind']>([
  'list',
  'dump',
  'readData',
  'readLog',
  'testRestore',
  'stage',
  'checkSwap',
  'swap',
  'discard',
  'loadImage',
]);

interface LocationGuardParts extends LeaderWriterParts {
  /** This manager's node. */
  readonly nodeId: string;
  readonly streams: StreamOpener;
  readonly log: Log;
}

/** Opens a manager's streams to nodes, and refuses each job that would write to a backup location which the cluster does not own. */
export class LocationGuard implements StreamOpener {
  readonly #parts: LocationGuardParts;
  /** Two nodes that create the same repository at once would damage it. */
  readonly #claiming: Semaphore;
  #confirmed = { key: '', untilMs: 0 };

  constructor(parts: LocationGuardParts) {
    this.#parts = parts;
    this.#claiming = new Semaphore({ clock: parts.clock, width: 1, permitMs: 120_000 });
  }

  async openStream(target: StreamTarget, signal: AbortSignal): Promise<ByteStream> {
    if (target.handler === backupStream) await this.#admit(target, signal);
    return await this.#parts.streams.openStream(target, signal);
  }

  /** On the leader of a restored cluster, claims the location without waiting for a backup, so that the old cluster stops pruning. */
  async claimAfterRestore(signal: AbortSignal): Promise<void> {
    const { nodeId, clock, log } = this.#parts;
    for (let failures = 0; clusterRestore(this.#view) && !whyReadOnly(this.#view); failures += 1) {
      try {
        return await this.#confirm(nodeId, signal);
      } catch (error) {
        if (signal.aborted || !isShoalError(error)) throw error;
        log.at('warn', 'cannot claim the backup location; retrying', { error });
      }
      await clock.sleep(backoffMs(claimRetries, failures), signal);
    }
  }

  /**
   * Lets a new leader find out that another copy of the cluster has the location. It writes nothing there.
   * In a restored cluster, `claimAfterRestore` finds that out.
   */
  async checkOwner(signal: AbortSignal): Promise<void> {
    const { nodeId, clock, log, proposer } = this.#parts;
    if (backupRepository(this.#view) === undefined || clusterRestore(this.#view)) return;
    for (const delayMs of checkDelaysMs) {
      await clock.sleep(delayMs, signal);
      try {
        await proposer.barrier(signal);
        const spec = backupRepository(this.#view)?.spec;
        if (spec?.otherOwner !== '') return;
        const own = ownClaim(this.#view, spec.takenOverAtMs);
        const held = await this.holder(spec, nodeId, signal);
        const owner = held?.clusterId === own.clusterId ? otherOwner(own, held) : '';
        if (owner !== '') await this.#storeOwner(spec, owner, signal);
        return;
      } catch (error) {
        if (signal.aborted) throw error;
        log.at('info', 'cannot check the owner of the backup location', { error });
      }
    }
  }

  /** The claim that counts at a location, as the node sees it. */
  async holder(
    storage: BackupRepositorySpec,
    nodeId: string,
    signal: AbortSignal,
  ): Promise<LocationClaim | undefined> {
    return highestClaim(await explained(this.#client(storage, nodeId).snapshots(signal)));
  }

  /** Stores a claim above all others, and returns its `takenOverAtMs`. */
  async takeOver(storage: BackupRepositorySpec, signal: AbortSignal): Promise<number> {
    const { nodeId, clock } = this.#parts;
    if (isRehearsal(this.#view)) throw refused(rehearsalReadsOnly);
    const held = await this.holder(storage, nodeId, signal);
    const takenOverAtMs = Math.max(Math.floor(clock.wallMs()), held ? rankOf(held) + 1 : 0);
    await this.#claim({ ...storage, takenOverAtMs }, nodeId, signal);
    return takenOverAtMs;
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  async #admit({ nodeId, request }: StreamTarget, signal: AbortSignal): Promise<void> {
    const { repository, job } = decodeBackupJob(request);
    if (!repository?.location || readingJobs.has(job?.kind ?? '')) return;
    // `repository set` creates a missing repository at a location that is not stored yet.
    if (job?.kind === 'check' && !(job.value.create && isRehearsal(this.#view))) return;
    // The first pass was confirmed, and the stopped tasks should not wait.
    const isSecondPass = job?.kind === 'backUp' && job.value.pass === BackupPass.passStopped;
    if (!isSecondPass && whyReadOnly(this.#view) === undefined) await this.#confirm(nodeId, signal);
    const reason = whyReadOnly(this.#view);
    if (reason !== undefined) throw refused(reason);
  }

  /** Claims the location if the cluster may, and otherwise stores who has it. The job's own node reads, because a directory may differ between nodes. */
  async #confirm(nodeId: string, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    const row = backupRepository(this.#view);
    if (row === undefined) return;
    const { spec, specVersion } = row;
    const key = `${specVersion} ${spec.location.startsWith('/') ? nodeId : ''}`;
    const isConfirmed = (): boolean =>
      this.#confirmed.key === key && clock.nowMs() < this.#confirmed.untilMs;
    if (isConfirmed()) return;
    const own = ownClaim(this.#view, spec.takenOverAtMs);
    const held = await this.holder(spec, nodeId, signal);
    const owner = otherOwner(own, held);
    if (owner !== '') return await this.#storeOwner(spec, owner, signal);
    const permit = isSameOwner(own, held) ? undefined : await this.#claiming.take(signal);
    try {
      if (permit !== undefined && !isConfirmed()) await this.#claim(spec, nodeId, signal);
      this.#confirmed = { key, untilMs: clock.nowMs() + confirmedForMs };
    } finally {
      permit?.end();
    }
  }

  async #claim(storage: BackupRepositorySpec, nodeId: string, signal: AbortSignal): Promise<void> {
    const fileName = claimFileName(ownClaim(this.#view, storage.takenOverAtMs));
    const content = async function* (): AsyncGenerator<Uint8Array> {
      yield new TextEncoder().encode(`${fileName}\n`);
    };
    const job = newStoreFileJob({ fileName });
    await explained(this.#client(storage, nodeId).storeFile(job, content(), signal));
  }

  async #storeOwner(read: BackupRepositorySpec, owner: string, signal: AbortSignal): Promise<void> {
    const compute = (view: StoreView): Write | undefined => {
      const row = backupRepository(view);
      if (row?.spec.location !== read.location || row.spec.takenOverAtMs !== read.takenOverAtMs)
        throw new ShoalError('unavailable', 'the repository was changed in the meantime');
      if (row.spec.otherOwner !== '') return undefined;
      const facet = { ...homeOf.backupRepositorySpec, key: row.id };
      const value = { ...row.spec, otherOwner: owner };
      return {
        reason: `the backup location belongs to ${owner}`,
        reads: [readOf(facet, row.specVersion)],
        ops: [putOp(facet, { kind: 'backupRepositorySpec', value })],
      };
    };
    // Any manager may find the claim, so the change set has no term.
    await new LeaderWriter(this.#parts, 0, 'backups').write(compute, signal);
    await this.#parts.proposer.barrier(signal);
  }

  #client(storage: BackupRepositorySpec, nodeId: string): NodeBackupClient {
    const { streams, proposer } = this.#parts;
    const repository = withCommonFormat(proposer.view, ownerRepository(storage));
    return new NodeBackupClient(streams, nodeId, repository);
  }
}

/** Keeps damage to the claims from being taken for damage to the job's own repository. */
async function explained<Result>(work: Promise<Result>): Promise<Result> {
  try {
    return await work;
  } catch (error) {
    if (!isShoalError(error)) throw error;
    const isDamage = ['corrupt', 'storageFailed', 'permissionDenied'].includes(error.code);
    if (!isDamage && !error.message.includes('already contains')) throw error;
    throw refused(
      `cannot use the folder "owner" of the backup location: ${error.message}. It holds no backups, so delete it if it is damaged`,
    );
  }
}
