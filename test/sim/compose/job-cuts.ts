import { outcomeOf } from '../../../manager/operations/table.ts';
import { isScheduled } from '../../../manager/specs/services/cron-labels.ts';
import { activeRelease, stackOf } from '../../../manager/stacks/rules/stack.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import { isDown } from '../../../manager/store/node-status.ts';
import type { StackRow } from '../../../manager/store/tables/stacks.ts';
import { isPlaced } from '../../../manager/store/task-state.ts';
import { ReleaseState, Table, type Release } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { WalkCluster } from '../../walk/cluster.ts';
import type { Command } from '../../walk/commands.ts';
import { aftermathMs, isExcused } from '../../walk/excuses.ts';
import type { User } from '../../walk/user.ts';
import type { World } from '../world.ts';
import type { Replicas, Run } from './replicas.ts';

/** The table's column for each command. The first match decides. */
const columns = {
  deploy: /^deploy/,
  update: /^(?:stack|scheduled) update/,
  'data-rollback': /^stack rollback .*--data/,
  rollback: /^stack rollback/,
  stop: /^compose stop/,
  restart: /^compose restart/,
  remove: /^(?:compose down|stack rm)/,
  move: /^volume move/,
  restore: /^volume restore/,
  backup: /^volume backup/,
  drain: /^node drain/,
  'way-out': /^volume (?:adopt|recover)/,
};

/** How a verdict names the operation that has interrupted its release. */
const causes = {
  rollback: /stopped it/,
  stop: /"compose stop" interrupted it/,
  remove: /"compose down" or "stack rm" interrupted it/,
};

interface Span {
  /** Its last state in the store. */
  release: Release;
  readonly stack: string;
  readonly beganMs: number;
  endedMs: number;
}

/** Checks invariant C17: only a fault or an operation whose cell says `interrupt` cuts a job, and the verdict of the job's release names that operation. No cron job starts beside a migration. */
export class JobCuts {
  readonly #world: World;
  readonly #cluster: WalkCluster;
  readonly #user: User;
  readonly #replicas: Replicas;
  readonly #releases: Span[] = [];
  /** When each node last counted as down, by its id. */
  readonly #downAtMs = new Map<string, number>();
  readonly #cut = new Set<Run>();
  readonly #cutByFault = new Set<Run>();

  constructor(world: World, cluster: WalkCluster, user: User, replicas: Replicas) {
    this.#world = world;
    this.#cluster = cluster;
    this.#user = user;
    this.#replicas = replicas;
  }

  /** True if a fault has ended the database under a migration of the stack, or made Shoal stop it. */
  hasFaultCut(stack: string, sinceMs: number): boolean {
    const databases = this.#replicas.runsOf(stack, 'db');
    return this.#replicas.runsOf(stack, 'migrate').some((job) => {
      const server = databases.find(({ process }) => process === job.process.server);
      const hasDied = server?.stoppedMs === undefined && server?.endedMs <= job.endedMs;
      return job.startedMs >= sinceMs && (hasDied || this.#cutByFault.has(job));
    });
  }

  asked(container: string): void {
    const run = this.#replicas.running(container);
    if (run === undefined || run.stoppedMs !== undefined) return;
    for (const job of this.#runningJobs(run.process.stack)) {
      const isHit = job === run || run.process.role === 'db';
      if (isHit && !this.#cut.has(job)) this.#judge(job, run);
    }
  }

  note({ table, key, before, after }: StoreEvent): void {
    if (table === Table.stacks) this.#noteStack(key, after);
    if (table === Table.tasks && before && after && !isPlaced(before) && isPlaced(after))
      this.#checkStart(after.revision.spec);
    if (table === Table.nodes && [before, after].some((node) => node && isDown(node)))
      this.#downAtMs.set(key, this.#cluster.nowMs());
  }

  #checkStart(spec: ServiceSpec): void {
    if (!isScheduled(spec)) return;
    const migration = this.#runningJobs(stackOf(spec)).find(
      (job) => this.#releaseOf(job)?.endedMs === Infinity,
    );
    if (migration === undefined || this.#isExcused(migration)) return;
    const detail = `${spec.name} gets a node while ${migration.process.container.name} runs`;
    this.#cluster.fail('C17', 'a cron job beside a migration', detail);
  }

  #noteStack(stack: string, after: StackRow | undefined): void {
    const active = activeRelease(after);
    const nowMs = this.#cluster.nowMs();
    const open = this.#releases.find((one) => one.stack === stack && one.endedMs === Infinity);
    if (active && active.id !== open?.release.id)
      this.#releases.push({ release: active, stack, beganMs: nowMs, endedMs: Infinity });
    if (open === undefined) return;
    const { history = [], removed = [] } = after?.releases ?? {};
    open.release =
      [...history, ...removed].find(({ id }) => id === open.release.id) ?? open.release;
    if (open.release.id === active?.id) return;
    open.endedMs = nowMs;
    if (open.release.state === ReleaseState.releaseRolledBack) this.#checkExited(open);
  }

  #judge(job: Run, stopped: Run): void {
    this.#cut.add(job);
    const { role, container } = job.process;
    const span = this.#releaseOf(job);
    const ofRelease = span?.release.isScheduled ? 'update' : 'release';
    const row = span ? ofRelease : isOneOff(job) ? 'one-off' : 'job';
    const wanted = this.#commandsDuring(job).flatMap(({ words }) => columnOf(words) ?? []);
    const allowed = wanted.filter((column) => outcomeOf(row, column) === 'interrupt');
    if (allowed.length > 0) {
      this.#cluster.reached(`a command interrupted a ${span ? 'release' : 'job'}`);
      this.#world.spawn('a warning', () => this.#checkWarning(job, allowed));
      if (span) this.#world.spawn('a verdict', () => this.#checkVerdict(span, allowed));
      return;
    }
    // A release that fails is rolled back, and its verdict has the cause.
    const last = this.#releases.findLast(({ stack }) => stack === job.process.stack);
    const isFailing = last?.release.failure !== undefined && last.endedMs >= job.startedMs;
    if (isFailing && outcomeOf(row, 'rollback') === 'interrupt') return;
    if (this.#isExcused(job, stopped)) return void this.#cutByFault.add(job);
    const what = job === stopped ? 'is stopped' : 'loses its database';
    const detail = `${container.name} ${what} during: ${wanted.join(', ') || 'no command'}`;
    this.#cluster.fail('C17', `${role === 'cron' ? role : row}: the job ${what}`, detail);
  }

  /** A command that began while the job ran names what it interrupts. */
  async #checkWarning(job: Run, allowed: readonly string[]): Promise<void> {
    const commands = this.#commandsDuring(job).filter(({ words }) =>
      allowed.includes(columnOf(words)),
    );
    while (commands.some(({ outcome }) => outcome === undefined)) await this.#world.sleep(1000);
    const [name] = job.process.container.name.split('.');
    const isSilent = ({ beganMs, outcome }: Command): boolean =>
      beganMs > job.startedMs &&
      outcome.code === 0 &&
      !new RegExp(`interrupts .*${name}`).test(outcome.text);
    if (commands.every(isSilent) && !this.#isExcused(job))
      this.#cluster.fail(
        'C17',
        'a silent interruption',
        `${allowed.join(', ')} does not name ${name}`,
      );
  }

  async #checkVerdict(span: Span, allowed: readonly string[]): Promise<void> {
    while (span.endedMs === Infinity) await this.#world.sleep(1000);
    const { number, failure } = span.release;
    if (allowed.some((column) => causes[column]?.test(failure?.cause))) return;
    // It may have failed before the command came.
    if (failure?.timedOut || (failure?.service && failure.service !== 'migrate')) return;
    const detail = `${allowed.join(', ')} has cut the job of release ${number}, whose failure is "${failure?.cause}"`;
    this.#cluster.fail('C17', 'the verdict lacks the cause', detail);
  }

  #checkExited(span: Span): void {
    const job = this.#runningJobs(span.stack).find((one) => this.#releaseOf(one) === span);
    if (job === undefined || this.#isExcused(job)) return;
    const detail = `release ${span.release.number} is rolled back, and ${job.process.container.name} still runs`;
    this.#cluster.fail('C17', 'a verdict before the exit', detail);
  }

  #isExcused(...runs: readonly Run[]): boolean {
    const sinceMs = runs[0].startedMs - aftermathMs;
    return isExcused(this.#cluster, 'C17', {
      faults: this.#cluster.faultsSince(sinceMs),
      isNoisy: this.#cluster.isNoisy,
      wasDown: runs.some(({ process }) => this.#downAtMs.get(process.node.nodeId) >= sinceMs),
      nodes: runs.map(({ process }) => process.node.name),
      services: runs.map(({ process }) => process.container.name.split('.')[0]),
    });
  }

  #runningJobs(stack: string): readonly Run[] {
    return this.#replicas
      .runsOf(stack)
      .filter(({ process, endedMs }) => endedMs === Infinity && /migrate|cron/.test(process.role));
  }

  /** The release that has started a migration. */
  #releaseOf(job: Run): Span | undefined {
    const { process, startedMs } = job;
    const isByHand = this.#commandsDuring(job).some(({ words }) => words[0] === 'job');
    if (process.role !== 'migrate' || isOneOff(job) || isByHand) return undefined;
    return this.#releases.find(
      ({ stack, beganMs, endedMs }) =>
        stack === process.stack && beganMs <= startedMs && startedMs <= endedMs,
    );
  }

  #commandsDuring({ process, startedMs }: Run): readonly Command[] {
    return this.#user.commands.filter(
      ({ stack, overMs }) => stack === process.stack && overMs >= startedMs,
    );
  }
}

function isOneOff({ process }: Run): boolean {
  return process.container.name.includes('-run-');
}

function columnOf(words: readonly string[]): string | undefined {
  return Object.keys(columns).find((column) => columns[column].test(words.join(' ')));
}
