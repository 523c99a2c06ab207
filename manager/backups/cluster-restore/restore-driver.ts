import { RestoreStage, Table, type ClusterRestore } from '../../../proto/gen/objects.ts';
import { wakeOn } from '../../leader/jobs.ts';
import { describeContent } from '../cluster/rules/contents.ts';
import type { RestoreScope } from './rules/restore-progress.ts';
import { clusterRestore, isRestoring } from '../../store/cluster-restore.ts';
import { LeaderWriter, type LeaderJobParts, type Write } from '../../leader/leader-writer.ts';
import type { MissingContent } from './contents.ts';
import { changeRestore, nextRestoreStep } from './restore-steps.ts';
import { storedText } from '../rules/backups.ts';

const pollMs = 200;
/** The waits before further attempts at the trees and images that could not be read. */
const contentRetriesMs = [2000, 10_000, 20_000];
const gapsMax = 20;

export interface RestoreDriverParts extends LeaderJobParts {
  readonly restoreContents: (signal: AbortSignal) => Promise<readonly MissingContent[]>;
}

/** Carries out the stored restore of the cluster during one leader term. */
export class RestoreDriver {
  readonly #parts: RestoreDriverParts;
  readonly #writer: LeaderWriter;

  constructor(parts: RestoreDriverParts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'restore');
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { proposer, clock, subscribe, newSetId } = this.#parts;
    using changed = wakeOn(subscribe, [Table.backupRepositories]);
    while (!signal.aborted) {
      if (await this.#write((scope) => nextRestoreStep(scope, newSetId), signal)) continue;
      if (clusterRestore(proposer.view)?.stage === RestoreStage.stageContents)
        await this.#restoreContents(signal);
      else if (
        isRestoring(proposer.view) ||
        clusterRestore(proposer.view)?.volumes.some(({ load }) => load)
      )
        await clock.sleep(pollMs, signal);
      else await changed.wait(signal);
    }
  }

  /** The volumes are restored meanwhile. What only a rollback needs is no gap. */
  async #restoreContents(signal: AbortSignal): Promise<void> {
    const { restoreContents, clock } = this.#parts;
    const attempt = async (): Promise<readonly MissingContent[]> =>
      (await restoreContents(signal)).filter(({ services }) => services.length > 0);
    const store = (reason: string, change: Partial<ClusterRestore>): Promise<boolean> =>
      this.#write((scope) => changeRestore(scope, reason, change), signal);
    let missing = await attempt();
    for (const waitMs of contentRetriesMs) {
      const unread = missing.find(({ isLacking }) => !isLacking);
      if (unread === undefined) break;
      await store('the restore could not read a file tree or an image', { error: gapOf(unread) });
      await clock.sleep(waitMs, signal);
      missing = await attempt();
    }
    const gaps = missing.slice(0, gapsMax).map(gapOf);
    const change = { stage: RestoreStage.stageVolumes, error: '', gaps };
    await store('the restore of file trees and images ended', change);
  }

  /** Returns false if there was nothing to write. */
  async #write(
    compute: (scope: RestoreScope) => Write | undefined,
    signal: AbortSignal,
  ): Promise<boolean> {
    let last: Write | undefined;
    await this.#writer.write((view) => {
      const restore = clusterRestore(view);
      last = restore && compute({ view, restore, nowMs: this.#writer.nowMs });
      return last;
    }, signal);
    return last !== undefined;
  }
}

function gapOf(missing: MissingContent): string {
  return storedText(`${describeContent(missing)} is missing (${missing.error})`);
}
