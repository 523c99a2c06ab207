// A database with its daemons, its storage, and as much of a leader as they need.
import assert from 'node:assert/strict';

import { taskLabels } from '../../../common/pure/docker/task-labels.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { afterReport } from '../../../manager/backups/rules/log-state.ts';
import * as jobs from '../../../proto/gen/backups.ts';
import { newBackupState, newLogReplay, newLogState } from '../../../proto/gen/objects.ts';
import { Housekeeper } from '../../../worker/backups/housekeeper.ts';
import { planReplay, readLog } from '../../../worker/backups/rewind/replay.ts';
import { LogShippers } from '../../../worker/backups/rewind/shippers.ts';
import { timeTags } from '../../../worker/backups/snapshot-tags.ts';
import { jobTags, validOnly } from '../../../worker/backups/snapshots.ts';
import { VirtualClock } from '../../lib/fakes/virtual-clock.ts';
import { diskBytes, lsnOf, Postgres } from './postgres.ts';
import { MemoryFiles, MemoryRepository } from './storage.ts';

const { signal } = new AbortController();
const access = (location) => jobs.newResticRepository({ location });
export const chance = (random, share) => random.unit() < share;
const service = { assignment: { spec: { container: { image: 'postgres' } } } };

async function putData(files, directory, postgres, isShutDown) {
  const control = Buffer.alloc(40);
  control.writeBigInt64LE(7n);
  control.writeUInt32LE(isShutDown ? 1 : 6, 16);
  control.writeBigInt64LE(BigInt(postgres.checkpointAt), 32);
  await files.write(`${directory}/global/pg_control`, control);
  files.directories.set(`${directory}/pg_wal`, postgres.segments);
}

/** One server, with the leader that asks for its log. A clone is a second site. */
export class Site {
  state = newBackupState();
  node = 'n1';
  /** Changes with each start of the server. */
  container = 0;
  isStopped = false;
  /** Each content that was in use, from `atMs` on the monotonic clock. */
  readonly history: { atMs: number; content: number }[] = [];
  readonly daemons = new Map();
  postgres: Postgres;
  report;
  readonly #world: World;

  constructor(world, postgres) {
    this.#world = world;
    this.start(postgres);
    for (const node of ['n1', 'n2']) this.#startDaemon(node);
  }

  start(postgres = this.postgres) {
    this.postgres = postgres;
    this.container += 1;
    postgres.slot = postgres.savedSlot;
    postgres.checkpoint(this.#world.clock.wallMs());
    this.#note();
  }

  /** Ends the task, and leaves the server's files in the node's volume. */
  async stop({ isClean = true, hasSlot = true } = {}) {
    const { clock, files } = this.#world;
    this.isStopped = true;
    this.postgres.checkpoint(clock.wallMs());
    await putData(files, '/volume', this.postgres, isClean);
    if (hasSlot) await files.write('/volume/pg_replslot/shoal_rewind/state', Buffer.of(1));
  }

  /** Writes a transaction of about this size. */
  write(sizeBytes) {
    const { random, clock } = this.#world;
    const { postgres } = this;
    const id = (this.#world.commits += 1);
    postgres.change(random.below(sizeBytes), id);
    if (chance(random, 0.1)) postgres.abort(clock.wallMs());
    postgres.commit(id, clock.wallMs(), chance(random, 0.05) ? 20_000 : random.below(40));
    if (chance(random, 0.01)) postgres.switchSegment();
    const isLong = postgres.end - postgres.checkpointAt > diskBytes / 12;
    if (isLong || chance(random, 0.1)) postgres.checkpoint(clock.wallMs());
    this.#note();
  }

  async restartDaemon() {
    await this.#stopDaemon(this.node);
    this.#startDaemon(this.node);
    await this.ask();
  }

  async close() {
    for (const node of this.daemons.keys()) await this.#stopDaemon(node);
  }

  async ask(isUrgent = false) {
    const { clock, windowMs } = this.#world;
    const fields = { name: 'data', path: '/data', log: access('log'), windowMs, isUrgent };
    const job = jobs.newShipLogJob({ ...fields, nowMs: clock.wallMs() });
    this.report = await this.daemons.get(this.node).shippers.serve(access('bases'), job, signal);
    this.state = afterReport(this.state, this.report, clock.wallMs()) ?? this.state;
    return this.report;
  }

  async shipNow() {
    return await this.#world.finish(this.ask(true));
  }

  /** The database goes on between the round and the pause. */
  async backUp() {
    const { clock, random, bases, windowMs, housekeeper } = this.#world;
    const shipped = await this.shipNow();
    if (!shipped.isCurrent) return;
    await clock.advance(500);
    if (!this.#world.isIdle && chance(random, 0.5)) this.write(20_000);
    const copy = this.postgres.copy();
    await clock.advance(500);
    const nowMs = clock.wallMs();
    const tags = [
      ...jobTags(jobs.newBackUpVolumeJob({ base: jobs.newLogBase(shipped) })),
      ...timeTags(validOnly(await bases.snapshots(signal)), nowMs),
    ];
    bases.add(['shoal', ...tags], copy);
    this.state = { ...this.state, dueAtMs: 0, success: { atMs: nowMs, chain: shipped.chain } };
    const job = jobs.newHousekeepingJob({ keep: jobs.newKeepPolicy({ last: 1 }), nowMs, windowMs });
    await housekeeper.run(bases, 'bases', job, signal);
  }

  #note() {
    this.history.push({ atMs: this.#world.clock.nowMs(), content: this.postgres.content });
  }

  #startDaemon(node) {
    const { parts, clock } = this.#world;
    const containerId = () => `${this.node}/${this.container}`;
    const labels = { [taskLabels.taskId]: 't' };
    const task = () => ({ containerId: containerId(), isRunning: true, mounts: ['data'], labels });
    const answer = (id, command) => {
      if (id !== containerId()) throw new ShoalError('notFound', 'the container is gone');
      return this.postgres.answer(command, clock.wallMs());
    };
    const shippers = new LogShippers({
      ...parts,
      copies: {
        host: {
          users: async () => (this.node === node && !this.isStopped ? [task()] : []),
          find: async () => ({ directory: '/volume' }),
        },
      },
      containers: { isHeld: () => false, output: (id, command) => [answer(id, command)] },
    });
    const stop = new AbortController();
    const ended = shippers.run(stop.signal).catch((error: unknown) => error);
    this.daemons.set(node, { shippers, stop, ended });
  }

  async #stopDaemon(node) {
    const { stop, ended } = this.daemons.get(node);
    stop.abort();
    const error = await ended;
    if (error !== undefined && error !== stop.signal.reason) throw error;
  }
}

export class World {
  /** Midnight, after which another base is kept, comes soon. */
  readonly clock = new VirtualClock({ wallStartMs: Date.parse('2027-01-09T22:00Z') });
  readonly files = new MemoryFiles();
  readonly log = new MemoryRepository(this.clock, this.files);
  readonly bases = new MemoryRepository(this.clock, this.files);
  readonly housekeeper = new Housekeeper({ clock: this.clock });
  /** The wall clock's offset from each of its steps on. */
  readonly eras = [{ fromMs: 0, offsetMs: this.clock.wallMs() }];
  readonly random;
  readonly windowMs;
  readonly parts;
  readonly site: Site;
  clone: Site | undefined;
  commits = 0;
  isIdle = false;
  /** A snapshot of the log was lost or damaged. */
  isDamaged = false;
  #directories = 0;

  constructor(seed, windowMs) {
    this.random = seededRandom(seed);
    this.windowMs = windowMs;
    this.parts = {
      clock: this.clock,
      logFiles: this.files,
      repository: ({ location }) => this[location],
      scratch: async () => this.#scratch(),
      isRead: () => false,
    };
    this.site = new Site(this, new Postgres());
  }

  async [Symbol.asyncDispose]() {
    await this.site.close();
    await this.clone?.close();
  }

  /** Lets time pass until the work has ended. */
  async finish(work) {
    let hasEnded = false;
    void Promise.allSettled([work]).then(() => (hasEnded = true));
    await this.clock.advanceUntil(() => hasEnded, 60_000);
    return await work;
  }

  /** Lets the users write and the leaders work, and checks the slot and the lag meanwhile. */
  async pass(durationMs, { sizeBytes = 3000, stepMs = 20_000, takesBases = true } = {}) {
    const { clock, random, site, log } = this;
    const startMs = clock.nowMs();
    const isHealthy = log.state === 'up';
    for (let withinLimitMs = startMs; clock.nowMs() < startMs + durationMs;) {
      for (const one of [site, this.clone].filter((each) => each?.node)) {
        if (!this.isIdle) one.write(sizeBytes);
        await one.ask();
        if (one.state.dueAtMs > 0 && takesBases && isHealthy) await one.backUp();
      }
      await clock.advance(1 + random.below(Math.min(2 * stepMs, durationMs)));
      if (site.postgres.keptBytes <= diskBytes / 4) withinLimitMs = clock.nowMs();
      assert(clock.nowMs() - withinLimitMs < 60_000 + 2 * stepMs, 'R4: the slot exceeds its limit');
      if (!isHealthy || clock.nowMs() - startMs < 60_000) continue;
      const { lagMs, untilMs, error } = await site.ask();
      assert(Math.max(lagMs, clock.wallMs() - untilMs) <= 30_000, `R3: the log is behind ${error}`);
    }
  }

  /** Without a time, it only lists the ranges. */
  read(atMs?, snapshot = '') {
    const target = atMs === undefined ? undefined : newLogReplay({ atMs });
    const known = this.site.report.isCurrent ? newLogState(this.site.report) : this.site.state.log;
    const job = { log: access('log'), known, target, snapshot, command: 'restore' };
    return readLog(this.parts, this.bases, jobs.newReadLogJob(job), signal);
  }

  /** Returns the restored data directory, which has no slot. */
  async restore(atMs, snapshot = '') {
    const { snapshots, replay: target } = await this.read(atMs, snapshot);
    const postgres = this.bases.stored.get(snapshots[0].id).content.copy();
    await using volume = this.#scratch();
    await putData(this.files, `${volume.path}/data`, postgres, false);
    const run = async ({ service: { assignment } }, _, work) => {
      const [, lsn] = /recovery_target_lsn=([\dA-F/]+)/.exec(assignment.spec.container.command[2]);
      postgres.recover(this.files.in(`${volume.path}/data/shoal-log`), lsnOf(lsn));
      await work({ ending: async () => ({ code: 0 }) });
    };
    const parts = { ...this.parts, offline: { run }, copies: { remappedRoot: async () => {} } };
    const job = { log: access('log'), target, services: [service], command: 'restore' };
    await (await planReplay(parts, snapshots[0], job, signal)).run(volume.path, signal);
    return Object.assign(postgres, { slot: null, savedSlot: null });
  }

  #scratch() {
    const path = `/scratch/${(this.#directories += 1)}`;
    return { path, [Symbol.asyncDispose]: () => this.files.remove(path) };
  }
}
