/**
 * The longer heartbeat period during `cluster upgrade`. A slow machine's daemon can be away for more than the default 30 s, and its tasks
 * would move.
 */
import { formerHeartbeatLabel } from '../../../common/pure/cluster/cluster-lock.ts';
import type { CommandContext } from '../context.ts';
import { reasonOf } from '../outage.ts';
import { getDocker, retryEdit } from '../resources.ts';
import { orFailure } from './node-hosts.ts';
import type { Roll } from './roll.ts';

/** A node may miss three periods. */
const raisedMs = 40_000;
const resetOutageMs = 30_000;

interface Heartbeat {
  readonly periodMs: number;
  /** The value of `formerHeartbeatLabel`. */
  readonly former?: string | null | undefined;
}

/** Disposal undoes what this run or a killed one has raised, also after an interruption. */
export class UpgradeHeartbeat implements AsyncDisposable {
  readonly #roll: Roll;
  #mayBeRaised = false;

  constructor(roll: Roll) {
    this.#roll = roll;
  }

  async raise(): Promise<void> {
    const { context, signal } = this.#roll;
    const raise = ({ periodMs }: Heartbeat): Heartbeat | undefined =>
      periodMs < raisedMs ? { periodMs: raisedMs, former: String(periodMs) } : undefined;
    this.#mayBeRaised = true;
    const failure = await orFailure(this.#roll.persist(() => change(context, raise, signal)));
    if (failure !== undefined)
      context.err(
        `Warning: cannot raise the heartbeat period, so a slow restart can move tasks: ${reasonOf(failure)}\n`,
      );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { context } = this.#roll;
    // A period that the user has set meanwhile stays.
    const reset = ({ periodMs, former }: Heartbeat): Heartbeat | undefined =>
      former ? { periodMs: (periodMs === raisedMs && Number(former)) || periodMs } : undefined;
    const outageMs = this.#mayBeRaised ? resetOutageMs : 0;
    const failure = await this.#roll.cleanUp((signal) => change(context, reset, signal), outageMs);
    if (failure !== undefined && this.#mayBeRaised)
      context.err(
        `Warning: failovers may take two minutes until you run the command again, because it cannot reset the heartbeat period: ${reasonOf(failure)}\n`,
      );
  }
}

/** Writes the period and the label in one update, unless `edit` returns undefined. */
async function change(
  { api }: CommandContext,
  edit: (current: Heartbeat) => Heartbeat | undefined,
  signal: AbortSignal,
): Promise<undefined> {
  await retryEdit(async () => {
    const { Spec, Version } = (await getDocker(api, '/swarm', signal)) ?? {};
    const { [formerHeartbeatLabel]: former, ...labels } = { ...Spec?.Labels };
    const next = edit({ periodMs: Number(Spec?.Dispatcher?.HeartbeatPeriod) / 1e6, former });
    if (next === undefined) return;
    const body = {
      ...Spec,
      Labels: { ...labels, ...(next.former && { [formerHeartbeatLabel]: next.former }) },
      Dispatcher: { HeartbeatPeriod: Math.round(next.periodMs * 1e6) },
    };
    const query = { version: String(Version?.Index) };
    await api.call({ method: 'POST', path: '/swarm/update', query, body }, signal);
  });
}
