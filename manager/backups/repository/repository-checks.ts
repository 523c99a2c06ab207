import { hash } from 'node:crypto';

import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import {
  newInspection,
  type Inspection,
  type ReadDataJob,
  type ResticRepository,
} from '../../../proto/gen/backups.ts';
import {
  newBackupChecks,
  newRepositoryDamage,
  type BackupChecks,
  type BackupSuccess,
  type CheckedRepository,
} from '../../../proto/gen/objects.ts';
import { isReporting } from '../../store/node-status.ts';
import {
  afterCheck,
  checkedRepository,
  damageListMax,
  holdsContents,
  judgeInspection,
  logParts,
  type RepositoryKind,
} from '../rules/backup-checks.ts';
import { successAtLocation } from '../rules/backup-coverage.ts';
import { clusterTarget, storedBackups } from '../rules/backups.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import type { Write } from '../../leader/leader-writer.ts';
import { jobNodeOf, NodeJobs, requireStorage, type NodeJobParts } from './node-jobs.ts';
import {
  clusterRepository,
  imagesRepository,
  logRepository,
  treesRepository,
  volumeRepository,
} from './repositories.ts';
import { repeatable } from '../../leader/node-step.ts';
import { backedUpRow } from '../rules/node-copies.ts';
import { knowsLogs } from '../rules/rewind.ts';

const repositoryOf = {
  volume: volumeRepository,
  log: logRepository,
  cluster: clusterRepository,
  images: imagesRepository,
  trees: treesRepository,
};

export interface RepositoryChecksParts extends NodeJobParts {
  /** Commits the change set that `compute` returns, if any. */
  readonly write: (
    compute: (view: StoreView) => Write | undefined,
    signal: AbortSignal,
  ) => Promise<void>;
}

/** The files that seemed corrupt when the data was read. */
export type Suspects = ReadonlyMap<RepositoryKind, readonly string[]>;

interface CheckOptions {
  /** The snapshot of a backup whose success is not stored yet. */
  readonly taken?: string;
  /** A second snapshot of that backup. */
  readonly extraDump?: string | undefined;
  readonly suspects?: Suspects;
  /** Tries a repair although the storage has refused one. */
  readonly retriesRepair?: boolean;
  /** Removes these snapshots if they are still damaged, and forgets what has disappeared. */
  readonly accepted?: readonly string[];
}

/** The node that checks a target: a volume's home, which also runs its prunes, and otherwise the given manager. */
export function checkingNode(
  view: StoreView,
  target: string,
  managerId: string,
): NodeRow | undefined {
  const volume = backedUpRow(view, target);
  const home = volume && homeNode(view, volume);
  return isReporting(home) ? home : view.node(asId<'node'>(managerId));
}

/** Checks the repository of one volume, or with `clusterTarget` those of the cluster, on one node. Stores the results. */
export class RepositoryChecks {
  readonly target: string;
  readonly node: NodeRow;
  readonly #parts: RepositoryChecksParts;

  constructor(parts: RepositoryChecksParts, target: string, node: NodeRow) {
    this.#parts = parts;
    this.target = target;
    this.node = node;
  }

  get stored(): BackupChecks | undefined {
    return storedBackups(this.#view, this.target)?.state.checks;
  }

  get nowMs(): number {
    return clusterNowMs(this.#view, this.#parts.clock.wallMs());
  }

  /** The jobs on the repository that has a snapshot of each backup, or on another of the target's. */
  jobs(kind: RepositoryKind = this.#kinds[0]): NodeJobs {
    return new NodeJobs(this.#parts, jobNodeOf(this.node), this.#access(kind));
  }

  /** Checks the structure, and prepares the upload of what is missing. Throws if there is no result. */
  async check(options: CheckOptions, signal: AbortSignal): Promise<BackupChecks> {
    const success = successAtLocation(this.#view, storedBackups(this.#view, this.target)?.state);
    const { location } = requireStorage(this.#view);
    const repositories: CheckedRepository[] = [];
    for (const kind of this.#kinds)
      repositories.push(await this.#inspect(kind, success, options, signal));
    if (requireStorage(this.#view).location !== location)
      throw new ShoalError('conflict', 'the location was changed during the check');
    const snapshot = options.taken ?? success?.snapshot ?? '';
    const result = { repositories, snapshot, atMs: this.nowMs };
    await this.update('backups checked', (checks) => afterCheck(checks, result), signal);
    return afterCheck(this.stored ?? newBackupChecks(), result);
  }

  /** Reads a part of each repository that exists. Only `check` tells whether a suspect file is corrupt. */
  async read(
    { part, parts }: ReadDataJob,
    signal: AbortSignal,
    kinds: readonly RepositoryKind[] = this.#kinds,
  ): Promise<Suspects> {
    const suspects = new Map<RepositoryKind, readonly string[]>();
    for (const kind of kinds) {
      if (checkedRepository(this.stored, kind)?.repositoryId === '') continue;
      const count = kind === 'log' ? Math.min(parts, logParts) : parts;
      const data = { part: ((part - 1) % count) + 1, parts: count };
      const files = await this.jobs(kind).run(
        (client) => client.readData(data, signal),
        signal,
        repeatable,
      );
      if (files.length > 0) suspects.set(kind, files);
    }
    return suspects;
  }

  /** Reads all data. Returns the result of a new check if a file seems corrupt. */
  async readAll(options: CheckOptions, signal: AbortSignal): Promise<BackupChecks | undefined> {
    // A new snapshot needs nothing of the earlier log.
    const kinds = this.#kinds.filter((kind) => kind !== 'log' || options.taken === undefined);
    const suspects = await this.read({ part: 1, parts: 1 }, signal, kinds);
    return suspects.size === 0 ? undefined : await this.check({ ...options, suspects }, signal);
  }

  /** `change` must be idempotent, because a write with an unknown outcome is repeated. */
  update(
    action: string,
    change: (checks: BackupChecks) => BackupChecks | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const reason = reasonWith(action, this.target === clusterTarget ? 'the cluster' : this.target);
    return this.#parts.write((view) => {
      const stored = storedBackups(view, this.target);
      if (stored === undefined) return undefined;
      const checks = change(stored.state.checks ?? newBackupChecks());
      return { reason, reads: [stored.read], ops: [stored.put({ ...stored.state, checks })] };
    }, signal);
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  get #kinds(): readonly [RepositoryKind, ...RepositoryKind[]] {
    if (this.target === clusterTarget) return ['cluster', 'images', 'trees'];
    const hasLog = storedBackups(this.#view, this.target)?.state.log !== undefined;
    return hasLog && knowsLogs(this.node) ? ['volume', 'log'] : ['volume'];
  }

  #access(kind: RepositoryKind): ResticRepository {
    return repositoryOf[kind](requireStorage(this.#view), this.target);
  }

  /** See `CheckedRepository.place`. */
  #place(kind: RepositoryKind): string {
    const { location, password } = this.#access(kind);
    const text = [location, password, location.startsWith('/') ? this.node.id : ''].join('\n');
    return hash('sha256', text, 'base64').slice(0, 12);
  }

  async #inspect(
    kind: RepositoryKind,
    success: BackupSuccess | undefined,
    { taken = '', extraDump = '', suspects, retriesRepair = false, accepted }: CheckOptions,
    signal: AbortSignal,
  ): Promise<CheckedRepository> {
    const place = this.#place(kind);
    const stored = success?.snapshot ?? '';
    const last = checkedRepository(this.stored, kind);
    const known = last?.damage ?? newRepositoryDamage();
    const corruptFiles = [...known.corruptFiles, ...(suspects?.get(kind) ?? [])].slice(
      0,
      damageListMax,
    );
    const job = {
      name: this.target === clusterTarget ? '' : this.target,
      bases: kind === 'log' ? this.#access('volume') : undefined,
      expected: holdsContents(kind) ? [] : [taken, extraDump, stored].filter((id) => id !== ''),
      sinceMs: success?.atMs ?? 0,
      known: retriesRepair ? newRepositoryDamage({ corruptFiles }) : { ...known, corruptFiles },
      remove: accepted ?? [],
    };
    const inspection = await this.jobs(kind)
      .run((client) => client.inspect(job, signal), signal, repeatable)
      .catch((error: unknown): Inspection => {
        // The same password has opened this repository before, so its key file is lost.
        if (!isShoalError(error, 'permissionDenied') || last?.place !== place) throw error;
        return newInspection({ missing: job.expected });
      });
    const isSame = last?.place === place || last?.repositoryId === inspection.repositoryId;
    const isDirectory = kind !== 'log' && this.#access(kind).location.startsWith('/');
    if (isDirectory && !isSame && taken === '' && inspection.missing.length > 0)
      throw new ShoalError(
        'unavailable',
        `the latest backup is not in the directory of node ${jobNodeOf(this.node).nodeName}: back up again, or share the directory among the nodes`,
      );
    const before = isSame && last ? { ...last, loss: accepted ? '' : last.loss } : undefined;
    return judgeInspection({ kind, place, before, inspection, taken, extraDump, stored });
  }
}
