import { taskLabels } from '../../../common/pure/docker/task-labels.ts';
import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { errorOf, orUndefined } from '../../../common/run/failures.ts';
import { Semaphore } from '../../../common/run/semaphore.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import {
  newLogShipping,
  type LogShipping,
  type ResticRepository,
  type ShipLogJob,
} from '../../../proto/gen/backups.ts';
import { deadlines } from '../../deadlines.ts';
import type { LocalCopies } from '../../volumes/local-copies.ts';
import { mounts } from '../../volumes/users.ts';
import type { BackupPorts } from '../port.ts';
import { describeSnapshot, validOnly } from '../snapshots.ts';
import { LogArchive, type ArchiveParts, type LogSource } from './archive.ts';
import { PostgresServer, type ServerFacts } from './server.ts';
import { releaseSlot, tendSlot, whyUseless } from './slot.ts';
import { stoppedServer } from './stopped-server.ts';

/** From the start of one round to the next. With its upload, a commit is stored within half a minute. */
const roundMs = 25_000;
/** The first wait for a server that does not answer. It doubles up to `roundMs`. */
const retryMs = 1000;
const tidyMs = 3_600_000;
/** A check and a round wait this long for each other. */
const pauseMs = 60_000;

export interface ShipperParts extends ArchiveParts, Pick<BackupPorts, 'containers' | 'repository'> {
  readonly copies: Pick<LocalCopies, 'host'>;
  /** True while a job reads the repository, which a prune would disturb. */
  readonly isRead: (location: string) => boolean;
}

/** Ships one database's log in rounds. It needs no leader once it has the repository's keys, which it keeps only in memory. */
export class LogShipper {
  readonly #parts: ShipperParts;
  readonly #wanted = new Wakeup();
  readonly #roundEnded = new Wakeup();
  readonly #writing: Semaphore;
  #job: ShipLogJob;
  #access: { readonly log: ResticRepository; readonly bases: ResticRepository } | undefined;
  #archive: { readonly key: string; readonly log: LogArchive } | undefined;
  #containerId: string | undefined;
  #status = newLogShipping();
  #endsChain = false;
  #facts: ServerFacts | undefined;
  /** The node is stopping the task, and the storage has just answered. */
  #isStopping = false;
  readonly #rounds = { begun: 0, ended: 0 };
  /** On the monotonic clock. */
  readonly #times: { askedMs: number; currentMs: number; tidiedMs: number };

  constructor(parts: ShipperParts, job: ShipLogJob) {
    this.#parts = parts;
    this.#job = job;
    this.#writing = new Semaphore({ clock: parts.clock, width: 1, permitMs: pauseMs });
    const nowMs = parts.clock.nowMs();
    this.#times = { askedMs: nowMs, currentMs: nowMs, tidiedMs: nowMs };
  }

  /** Takes the leader's latest settings. */
  configure(job: ShipLogJob, bases: ResticRepository): void {
    this.#job = job;
    this.#times.askedMs = this.#parts.clock.nowMs();
    if (job.log !== undefined) this.#access = { log: job.log, bases };
  }

  /** With `isUrgent`, it waits for a round that begins now. */
  async status(isUrgent: boolean, signal: AbortSignal): Promise<LogShipping> {
    const round = isUrgent ? this.#rounds.begun + 1 : 0;
    if (isUrgent) this.#wanted.notify();
    while (this.#rounds.ended < round) await this.#roundEnded.next(signal);
    return {
      ...this.#status,
      lagMs: Math.floor(this.#parts.clock.nowMs() - this.#times.currentMs),
    };
  }

  get serviceId(): string {
    return this.#job.serviceId;
  }

  /** Stores the latest commits, in case the server will not shut down cleanly. It does not wait for a storage that has failed. */
  async beforeStop(signal: AbortSignal): Promise<void> {
    this.#isStopping = this.#status.error === '' && (await this.#lastRound(signal))?.error === '';
  }

  /** Stores the commits that the server has made since `beforeStop`. */
  async afterStop(signal: AbortSignal): Promise<void> {
    if (this.#isStopping) await this.#lastRound(signal);
    this.#isStopping = false;
  }

  get location(): string | undefined {
    return this.#access?.log.location;
  }

  /** How far it has stored this chain, or 0. */
  positionIn(chain: string): number {
    return chain === this.#status.chain ? this.#status.position : 0;
  }

  /** Holds back the uploads and the prune, which would lock out a repair and look like damage to a check. */
  async pause(signal: AbortSignal): Promise<Disposable> {
    const permit = await this.#writing.take(signal);
    return { [Symbol.dispose]: () => permit.end() };
  }

  /** Begins a new chain if it ships this one. The leader then takes a new base. */
  abandon(chain: unknown): void {
    if (chain !== this.#status.chain) return;
    this.#endsChain = true;
    this.#wanted.notify();
  }

  /** Ends once the server has left the node, and the leader no longer asks. */
  async run(outer: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    await using _ = { [Symbol.asyncDispose]: () => this.#close() };
    await using group = new TaskGroup(outer);
    const { signal } = group;
    group.spawn('slot', (inner) => this.#guardSlot(inner));
    for (let waitMs = retryMs; ;) {
      const startedMs = clock.nowMs();
      this.#rounds.begun += 1;
      const outcome = await this.#tryRound(signal);
      this.#rounds.ended += 1;
      this.#roundEnded.notify();
      if (outcome === 'absent' && startedMs - this.#times.askedMs > deadlines.logIdleMs) return;
      if (outcome === 'behind') continue;
      if (outcome === 'current') await errorOf(this.#tidy(signal), signal);
      const durationMs = outcome === 'current' ? startedMs + roundMs - clock.nowMs() : waitMs;
      waitMs = outcome === 'failed' ? Math.min(2 * waitMs, roundMs) : retryMs;
      await this.#wanted.waitUpTo({ clock, durationMs: Math.max(1, durationMs), signal });
    }
  }

  #lastRound(signal: AbortSignal): Promise<LogShipping | undefined> {
    const limit = { clock: this.#parts.clock, durationMs: deadlines.lastLogRoundMs, signal };
    const round = withDeadline(limit, (inner) => this.status(true, inner));
    return orUndefined(round, signal);
  }

  async #tryRound(signal: AbortSignal): Promise<'absent' | 'behind' | 'current' | 'failed'> {
    using _ = await this.pause(signal);
    const startedMs = this.#parts.clock.nowMs();
    try {
      const [task] = await findTasks(this.#parts, this.#job, signal);
      if (task === undefined && this.#isStopping) await this.#shipRest(signal);
      // The chain may have continued on another node meanwhile.
      if (task !== this.#containerId) await this.#close();
      this.#containerId = task;
      const server = this.#server(task);
      const isPaused = task !== undefined && server === undefined;
      if (isPaused && this.#status.error !== '') return 'absent';
      const outcome = server ? await this.#round(server, signal) : 'absent';
      if (outcome !== 'behind') this.#times.currentMs = startedMs;
      const isCurrent = outcome === 'current';
      this.#status = { ...this.#status, error: '', isLasting: false, isCurrent };
      return outcome;
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      const isLasting = error.fields['isLasting'] === true;
      this.#status = { ...this.#status, error: error.message, isLasting, isCurrent: false };
      return 'failed';
    }
  }

  async #round(
    server: PostgresServer,
    signal: AbortSignal,
  ): Promise<'absent' | 'behind' | 'current'> {
    const facts = await this.#prepare(server, signal);
    if (facts.isTemporary) return 'absent';
    this.#facts = facts;
    return await this.#ship(server, facts, signal);
  }

  async #shipRest(signal: AbortSignal): Promise<void> {
    const server =
      this.#facts && (await stoppedServer(this.#parts, this.#job, this.#facts, signal));
    if (server) while ((await this.#ship(server, server.facts, signal)) === 'behind');
    this.#isStopping = false;
  }

  async #ship(
    server: LogSource,
    facts: ServerFacts,
    signal: AbortSignal,
  ): Promise<'behind' | 'current'> {
    const archive = await this.#opened(signal);
    if (this.#endsChain) await archive.endChain();
    this.#endsChain = false;
    try {
      const { chain, to, untilMs } = await archive.ship(server, facts, signal);
      this.#status = { ...this.#status, chain, position: to, untilMs };
      return to === facts.flushed ? 'current' : 'behind';
    } catch (error) {
      // Only the repository knows whether a failed upload has arrived.
      if (archive.end !== undefined) await this.#close();
      throw error;
    }
  }

  #server(task: string | undefined): PostgresServer | undefined {
    const { containers } = this.#parts;
    return task && containers.isHeld(task) !== true
      ? new PostgresServer(containers, task)
      : undefined;
  }

  /** Keeps the slot within its limit while the storage is slow or hangs. The server may restart meanwhile. */
  async #guardSlot(signal: AbortSignal): Promise<void> {
    for (;;) {
      const { begun } = this.#rounds;
      await this.#parts.clock.sleep(roundMs + retryMs, signal);
      if (this.#rounds.begun > begun) continue;
      const tasks = await orUndefined(findTasks(this.#parts, this.#job, signal), signal);
      const server = this.#server(tasks?.[0]);
      if (server) await errorOf(this.#prepare(server, signal), signal);
    }
  }

  /** @throws ShoalError with the field `isLasting` if the server's log is useless */
  async #prepare(server: PostgresServer, signal: AbortSignal): Promise<ServerFacts> {
    const facts = await server.facts(this.#job.path, this.#archive?.log.end?.tail ?? 0, signal);
    if (facts.isTemporary) return facts;
    // Shoal's copies have no slot. One may continue the stored bytes, and still lack commits that were never shipped.
    this.#endsChain ||= facts.slot === null;
    const isLinked = facts.slot === null && (await server.hasLinkedLog(facts, signal));
    const why = isLinked ? 'its pg_wal is a link to another place' : whyUseless(facts, this.#job);
    await (why === undefined ? tendSlot : releaseSlot)(server, facts, signal);
    if (why === undefined) return facts;
    throw new ShoalError('failedPrecondition', why, { fields: { isLasting: true } });
  }

  async #opened(signal: AbortSignal): Promise<LogArchive> {
    const access = this.#access?.log;
    if (access === undefined) throw refused('the node has not got the keys of the location');
    const key = JSON.stringify([access.location, access.password, ...access.environment]);
    if (this.#archive?.key === key) return this.#archive.log;
    await this.#close();
    const log = await LogArchive.open(this.#parts, this.#parts.repository(access), signal);
    this.#archive = { key, log };
    return log;
  }

  async #tidy(signal: AbortSignal): Promise<void> {
    const { clock, repository, isRead } = this.#parts;
    const access = this.#access;
    if (!access || clock.nowMs() - this.#times.tidiedMs < tidyMs || isRead(access.log.location))
      return;
    this.#times.tidiedMs = clock.nowMs();
    using _ = await this.pause(signal);
    const bases = validOnly(await repository(access.bases).snapshots(signal)).map(describeSnapshot);
    // A clock that is ahead must expire nothing.
    const nowMs = Math.min(clock.wallMs(), this.#job.nowMs);
    await this.#archive?.log.tidy(bases, nowMs - this.#job.windowMs, signal);
  }

  async #close(): Promise<void> {
    await this.#archive?.log[Symbol.asyncDispose]();
    this.#archive = undefined;
  }
}

/** The containers of the running tasks that mount the volume. Without `serviceId`, they may be of any service. */
export async function findTasks(
  { copies }: ShipperParts,
  { name, serviceId }: ShipLogJob,
  signal: AbortSignal,
): Promise<readonly string[]> {
  return (await copies.host.users(signal))
    .filter((one) => one.isRunning && mounts(one, name) && taskLabels.taskId in one.labels)
    .filter(({ labels }) => serviceId === '' || labels[taskLabels.serviceId] === serviceId)
    .map(({ containerId }) => containerId);
}
