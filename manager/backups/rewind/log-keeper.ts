import { isShoalError } from '../../../common/pure/errors.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { errorOf, orUndefined } from '../../../common/run/failures.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { newLogShipping, newShipLogJob, type LogShipping } from '../../../proto/gen/backups.ts';
import { newLogState, Table, type BackupState } from '../../../proto/gen/objects.ts';
import { deadlines } from '../../deadlines.ts';
import { wakeOn } from '../../leader/jobs.ts';
import { LeaderWriter, type LeaderJobParts } from '../../leader/leader-writer.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { isReporting } from '../../store/node-status.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isLive } from '../../store/task-state.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { tasksMounting } from '../../volumes/rules/users.ts';
import { NodeJobs, type NodeJobParts } from '../repository/node-jobs.ts';
import { storedBackups } from '../rules/backups.ts';
import { afterReport } from '../rules/log-state.ts';
import { rewindTargets, type RewindTarget } from '../rules/rewind.ts';
import { shipLog } from './log-jobs.ts';

const pollMs = 5000;
/** A server that does not run cannot drop its slot yet. */
const endRetryMs = 30_000;
const watched = [Table.services, Table.volumes, Table.backupRepositories, Table.clusters];

type LogKeeperParts = LeaderJobParts & Omit<NodeJobParts, 'proposer'>;

/** The leader's job for `shoal.backup.rewind`. The homes ship the logs; it gives them the keys, stores their progress and asks for bases. */
export class LogKeeper {
  readonly #parts: LogKeeperParts;
  readonly #writer: LeaderWriter;
  readonly #busy = new Set<string>();
  /** Each volume's latest report, which is up to a minute ahead of the store. */
  readonly #latest = new Map<string, LogShipping>();

  constructor(parts: LogKeeperParts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'backups');
  }

  async run(outer: AbortSignal): Promise<void> {
    const { proposer, subscribe, clock } = this.#parts;
    await using group = new TaskGroup(outer);
    using wakeup = wakeOn(subscribe, watched);
    while (!group.signal.aborted) {
      const { view } = proposer;
      const targets = new Map(rewindTargets(view).map((one) => [one.volume.id, one]));
      const rows = view
        .rows(Table.volumes)
        .filter(({ id, backups }) => targets.has(id) || backups?.log);
      for (const row of rows) {
        if (this.#busy.has(row.id) || !isReporting(homeNode(view, row))) continue;
        const target = targets.get(row.id);
        // The tasks of a removed service store their last commits while they stop.
        if (!target && !tasksMounting(view, row.id, row.home.nodeId).every(isLive)) continue;
        this.#busy.add(row.id);
        group.spawn('database log', async (signal) => {
          await (target ? this.#poll(target, signal) : this.#end(row, signal));
          this.#busy.delete(row.id);
        });
      }
      for (const id of this.#latest.keys()) {
        const row = targets.get(id)?.volume;
        if (!row || !isReporting(homeNode(view, row))) await this.#storeLatest(id, group.signal);
      }
      await (rows.length === 0 ? wakeup.wait(group.signal) : clock.sleep(pollMs, group.signal));
    }
  }

  async #poll(target: RewindTarget, signal: AbortSignal): Promise<void> {
    const { id } = target.volume;
    // The slot needs its state before it exists, or nothing would drop it.
    await this.#update(
      id,
      (state) => (state.log ? undefined : { ...state, log: newLogState() }),
      signal,
    );
    const report = await this.#report(target, signal);
    if (report === undefined) return;
    if (report.chain !== '') this.#latest.set(id, report);
    await this.#update(id, (state) => afterReport(state, report, this.#writer.nowMs), signal);
  }

  /** Once the home is silent, the stored end tells users what a recovery would lose. */
  async #storeLatest(id: string, signal: AbortSignal): Promise<void> {
    const { chain, position, untilMs } = this.#latest.get(id) ?? newLogShipping();
    this.#latest.delete(id);
    const change = ({ log, ...state }: BackupState): BackupState | undefined =>
      log?.chain === chain && log.untilMs < untilMs
        ? { ...state, log: { ...log, position, untilMs } }
        : undefined;
    await this.#update(id, change, signal);
  }

  /** The job with the keys also fails while the storage is down, because the location's owner cannot be read. */
  async #report(target: RewindTarget, signal: AbortSignal): Promise<LogShipping | undefined> {
    try {
      return await shipLog(this.#parts, target, {}, signal);
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      if (error.fields['isLasting'] === true)
        return newLogShipping({ error: error.message, isLasting: true });
      const own = await orUndefined(
        shipLog(this.#parts, target, { hasKeys: false }, signal),
        signal,
      );
      return own?.error && own.chain === '' && !own.isLasting
        ? { ...own, error: error.message }
        : own;
    }
  }

  /** The state stays until the server has dropped its slot. */
  async #end({ id, home }: VolumeRow, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    const job = newShipLogJob({ name: id, ends: true });
    const ending = withDeadline({ clock, durationMs: deadlines.logRoundMs, signal }, (inner) =>
      new NodeJobs(this.#parts, home).run((client) => client.shipLog(job, inner), inner),
    );
    if (await errorOf(ending, signal)) return await clock.sleep(endRetryMs, signal);
    await this.#update(id, (state) => state.log && { ...state, log: undefined }, signal);
  }

  #update(
    name: string,
    change: (state: BackupState) => BackupState | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#writer.write((view) => {
      const stored = storedBackups(view, name);
      const next = stored && change(stored.state);
      const reason = reasonWith('log shipped', name);
      return next && { reason, reads: [stored.read], ops: [stored.put(next)] };
    }, signal);
  }
}
