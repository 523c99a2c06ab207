import { activeRelease } from '../../../manager/releases/stack.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import { Table, type Release } from '../../../proto/gen/objects.ts';
import type { WalkCluster } from '../../walk/cluster.ts';
import { aftermathMs, isExcused } from '../../walk/excuses.ts';
import type { User } from '../../walk/user.ts';
import type { World } from '../world.ts';
import type { Replicas, Run } from './replicas.ts';

/** The commands that may cut a job, with the words by which a verdict names each. */
const interrupts = {
  'stack rollback': /rolled back by|rollback/,
  'compose stop': /stop/,
  'compose down': /down|removed/,
  'stack rm': /removed/,
};

/** Checks invariant C17: only a fault or an operation that may interrupt it cuts a job, and the verdict of its release names that operation. */
export class JobCuts {
  readonly #world: World;
  readonly #cluster: WalkCluster;
  readonly #user: User;
  readonly #replicas: Replicas;
  /** The jobs that a command has cut, by the id of their release. */
  readonly #interrupted = new Map<string, { job: Run; verbs: readonly string[] }>();
  readonly #byFault = new Set<Run>();

  constructor(world: World, cluster: WalkCluster, user: User, replicas: Replicas) {
    this.#world = world;
    this.#cluster = cluster;
    this.#user = user;
    this.#replicas = replicas;
  }

  /** True if a fault has ended the database under a job of the stack, or made Shoal stop it. */
  hasFaultCut(stack: string, sinceMs: number): boolean {
    const databases = this.#replicas.runsOf(stack, 'db');
    return this.#replicas.runsOf(stack, 'migrate').some((job) => {
      const server = databases.find(({ process }) => process === job.process.server);
      const hasDied = server?.stoppedMs === undefined && server?.endedMs <= job.endedMs;
      return job.startedMs >= sinceMs && (hasDied || this.#byFault.has(job));
    });
  }

  asked(container: string): void {
    const run = this.#replicas.running(container);
    if (run === undefined || run.stoppedMs !== undefined) return;
    const { stack, role } = run.process;
    for (const job of this.#replicas.runsOf(stack, 'migrate')) {
      const isAtWork = job.endedMs === Infinity && job.stoppedMs === undefined;
      if (isAtWork && (job === run || role === 'db')) this.#judge(job, run);
    }
  }

  note({ table, before, after }: StoreEvent): void {
    const id = table === Table.stacks && activeRelease(before)?.id;
    if (!this.#interrupted.has(id) || activeRelease(after)?.id === id) return;
    this.#checkVerdict(
      id,
      after?.releases.history.find((one) => one.id === id),
    );
  }

  #judge(job: Run, stopped: Run): void {
    const { stack, container } = job.process;
    const verbs = this.#verbsDuring(job);
    const allowed = verbs.filter((verb) => verb in interrupts);
    if (allowed.length > 0) {
      this.#cluster.reached('a command interrupted a job');
      const release = activeRelease(this.#world.manager?.view.row(Table.stacks, stack));
      if (release) this.#interrupted.set(release.id, { job, verbs: allowed });
      return;
    }
    const facts = {
      faults: this.#cluster.faultsSince(job.startedMs - aftermathMs),
      nodes: [job, stopped].map(({ process }) => process.node.name),
      services: [stopped.process.container.name.split('.')[0]],
    };
    if (isExcused(this.#cluster, 'C17', facts)) return void this.#byFault.add(job);
    const what = job === stopped ? 'is stopped' : 'loses its database';
    const detail = `${container.name} ${what} during: ${verbs.join(', ') || 'no command'}`;
    this.#cluster.fail('C17', `a job ${what}`, detail);
  }

  #verbsDuring({ process, startedMs }: Run): readonly string[] {
    return this.#user.commands
      .filter(({ stack, overMs }) => stack === process.stack && overMs >= startedMs)
      .map(({ words }) => words.slice(0, words[0] === 'deploy' ? 1 : 2).join(' '));
  }

  #checkVerdict(id: string, release: Release | undefined): void {
    const { job, verbs } = this.#interrupted.get(id);
    const cause = release?.failure?.cause ?? '';
    const detail = `${verbs.join(', ')} has cut ${job.process.container.name}, and the verdict says "${cause}"`;
    if (!verbs.some((verb) => interrupts[verb].test(cause)))
      this.#cluster.fail('C17', 'the verdict lacks the cause', detail);
  }
}
