/** The lease by which runs of `cluster upgrade`, `reboot` and `rm` exclude each other. It is a config, because every release can create and update one atomically. */
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { textAt } from '../../render/json-fields.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, DaemonError } from '../context.ts';
import {
  apiPath,
  editsMax,
  getDocker,
  getObject,
  isNotFound,
  isOutOfSequence,
} from '../resources.ts';
import { orFailure } from './node-hosts.ts';
import type { OwnRun } from './ports.ts';
import { clusterLockMs, clusterLockName } from '../../../common/pure/cluster/cluster-lock.ts';

const renewMs = 30_000;
const releaseMs = 10_000;

interface Lease {
  readonly path: string;
  readonly version: number;
  readonly renewedAtMs: number;
  readonly run: string;
  readonly holder: string;
}

/** Expiry only lets another run take the lease. A run continues after an outage of any length if none has. */
export class ClusterLock implements AsyncDisposable {
  /** Aborts with the command's signal, and when the lease is lost. */
  readonly signal: AbortSignal;
  /** Says how the lease was lost. */
  loss: CliError | undefined;
  /** The node that the run works on. Renewals name it until the current step is overdue. */
  readonly turn: { nodeId: string; dueAtMs: number } = { nodeId: '', dueAtMs: 0 };
  readonly #context: CommandContext;
  readonly #run: OwnRun;
  readonly #lost = new AbortController();
  readonly #renewals: TaskGroup;
  #verb = '';
  #writes = 0;

  constructor(context: CommandContext, run: OwnRun, signal: AbortSignal) {
    this.#context = context;
    this.#run = run;
    this.signal = AbortSignal.any([signal, this.#lost.signal]);
    this.#renewals = new TaskGroup(this.signal);
  }

  /** Takes the lease, and keeps renewing it. @throws CliError that names the holder */
  async acquire(verb: string): Promise<void> {
    const { clock } = this.#context;
    this.#verb = verb;
    await this.#write((lease) => this.#checkFree(lease), this.signal);
    this.#renewals.spawn('lock renewal', async (signal) => {
      while (!signal.aborted) {
        await clock.sleep(renewMs, signal);
        await orFailure(this.renew(signal));
      }
    });
  }

  /** Proves that this run still has the lease. Call it before each step that disrupts a node. */
  async renew(signal: AbortSignal = this.signal): Promise<void> {
    await this.#write(async (lease) => this.#checkOwn(lease), signal);
  }

  /** Releases the lease, also after an interruption. One that cannot be released expires. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#renewals[Symbol.asyncDispose]();
    if (this.#writes === 0 || this.loss !== undefined) return;
    const { api, clock } = this.#context;
    const error = (): Error => new CliError('the cluster does not respond');
    const limit = { clock, durationMs: releaseMs, error, signal: new AbortController().signal };
    await orFailure(
      withDeadline(limit, async (signal) => {
        // A removal takes no version, so a renewal first rules out a takeover.
        await this.renew(signal);
        await api.call({ method: 'DELETE', path: apiPath('configs', clusterLockName) }, signal);
      }),
    );
  }

  /** Both times are the managers', so the clocks of laptops do not matter. */
  async #checkFree(lease: Lease | undefined): Promise<void> {
    if (lease === undefined || this.#run.hasEnded(lease.run)) return;
    const info = await getDocker(this.#context.api, '/info', this.signal);
    const leftMs =
      lease.renewedAtMs +
      clusterLockMs -
      (parseRfc3339(textAt(info, 'SystemTime')) ?? this.#context.clock.wallMs());
    if (leftMs <= 0) return;
    throw new CliError(
      `${lease.holder} is working on this cluster. Wait for its end; if it was killed, its lock expires in ${Math.ceil(leftMs / 1000)} s.\nNothing was changed.`,
    );
  }

  #checkOwn(lease: Lease | undefined): void {
    if (lease?.run === this.#run.id) return;
    const how =
      lease === undefined
        ? `the config ${clusterLockName} was removed`
        : `${lease.holder} has taken it`;
    this.loss = new CliError(`this run has lost its lock on the cluster: ${how}`);
    this.#lost.abort(this.loss);
    throw this.loss;
  }

  /** Writes the lease if it is unchanged since `check` accepted it. */
  async #write(
    check: (lease: Lease | undefined) => Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    for (let tries = 1; ; tries += 1) {
      const lease = await this.#read(signal);
      await check(lease);
      const Labels = {
        run: this.#run.id,
        holder: `"shoal cluster ${this.#verb}" of ${this.#run.user}`,
        renewal: String(this.#writes++),
        verb: this.#verb,
        node: this.#context.clock.nowMs() < this.turn.dueAtMs ? this.turn.nodeId : '',
      };
      const body = { Name: clusterLockName, Labels };
      const request =
        lease === undefined
          ? // A config needs data: this is a line feed.
            { path: '/configs/create', body: { ...body, Data: 'Cg==' } }
          : { path: `${lease.path}/update`, query: { version: String(lease.version) }, body };
      try {
        await this.#context.api.call({ method: 'POST', ...request }, signal);
        return;
      } catch (error) {
        const isRace =
          isOutOfSequence(error) ||
          (error instanceof DaemonError && [404, 409].includes(error.status));
        if (!isRace || tries >= editsMax) throw error;
      }
    }
  }

  async #read(signal: AbortSignal): Promise<Lease | undefined> {
    try {
      const config = await getObject(this.#context.api, '/configs', clusterLockName, signal);
      return {
        path: apiPath('configs', config?.ID ?? ''),
        version: config?.Version?.Index ?? 0,
        renewedAtMs: parseRfc3339(config?.UpdatedAt ?? '') ?? 0,
        run: textAt(config, 'Spec', 'Labels', 'run'),
        holder: printable(textAt(config, 'Spec', 'Labels', 'holder')) || 'another run',
      };
    } catch (error) {
      if (isNotFound(error)) return undefined;
      throw error;
    }
  }
}
