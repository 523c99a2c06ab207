import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { errorOf } from '../../common/run/failures.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { PairChange, type Pair, type PairEpoch, type PairList } from '../../proto/gen/standby.ts';
import type { StandbysClient } from '../../proto/rpc/standby.ts';
import type { Outcome } from './plan/memory.ts';
import type { Action, RequestKind } from './plan/situation.ts';

const requestMs = 5_000;
const retryMs = 500;

const changes: Readonly<Record<RequestKind, PairChange>> = {
  behind: PairChange.pairBehind,
  'in-sync': PairChange.pairInSync,
  promote: PairChange.pairPromote,
  'handed-over': PairChange.pairHandedOver,
  rejoin: PairChange.pairRejoin,
  prepare: PairChange.pairPrepare,
  settled: PairChange.pairSettled,
};

export function isRequest(action: Action): action is { readonly kind: RequestKind } {
  return Object.hasOwn(changes, action.kind);
}

interface Session {
  readonly client: StandbysClient;
  /** Aborts at its end. */
  readonly signal: AbortSignal;
}

export interface PairWatchParts {
  /** Reaches the session's manager. @throws ShoalError without a session */
  readonly session: () => Session;
  readonly clock: Clock;
  readonly log: Log;
}

/** The node's pairs as the managers have them, and its requests to change them. */
export class PairWatch {
  readonly #parts: PairWatchParts;
  readonly #changed: () => void;
  #pairs: readonly Pair[] | undefined;
  /** The open watch, once it has a list. Indexes compare only within one, because a restore of the cluster lowers them. */
  #watch: (Session & { index: number }) | undefined;

  constructor(parts: PairWatchParts, changed: () => void) {
    this.#parts = parts;
    this.#changed = changed;
  }

  /** Undefined until a manager has answered this daemon. */
  get pairs(): readonly Pair[] | undefined {
    return this.#pairs;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#parts;
    for (;;) {
      const error = await errorOf(this.#follow(signal));
      if (error !== undefined && this.#watch !== undefined)
        log.at('debug', 'the watch of standbys ended', { error });
      this.#watch = undefined;
      await clock.sleep(retryMs, signal);
    }
  }

  /** Ends with the session, which notices a dead manager sooner than an idle stream does. */
  async #follow(outer: AbortSignal): Promise<void> {
    const { client, signal: session } = this.#parts.session();
    await using scope = new TaskGroup(outer);
    const { signal } = scope;
    const end = (): void => {
      scope.abort(new ShoalError('unavailable', 'the watch of standbys has ended'));
    };
    session.addEventListener('abort', end, { once: true });
    try {
      for await (const list of client.watchPairs({}, { signal })) {
        this.#watch ??= { client, signal, index: 0 };
        this.#accept(list);
      }
    } finally {
      session.removeEventListener('abort', end);
      end();
    }
  }

  /** A request that is not done may still commit, until one of its epochs rises. */
  async request(kind: RequestKind, pairs: readonly PairEpoch[]): Promise<Outcome> {
    const watch = this.#watch;
    if (watch === undefined) return { isDone: false };
    try {
      const { refusal, list } = await watch.client.changePairs(
        { change: changes[kind], pairs },
        { signal: watch.signal, deadlineMs: requestMs },
      );
      if (watch !== this.#watch || list === undefined) return { isDone: false };
      this.#accept(list);
      const isUnchanged = pairs.every(({ name, epoch }) =>
        list.pairs.some((pair) => pair.name === name && pair.home?.standby?.epoch === epoch),
      );
      return { isDone: refusal === '', error: isUnchanged ? refusal : '' };
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.#parts.log.at('debug', 'a request about a standby failed', { kind, error });
      return { isDone: false };
    }
  }

  #accept({ pairs, index }: PairList): void {
    if (this.#watch === undefined || index < this.#watch.index) return;
    this.#watch.index = index;
    this.#pairs = pairs;
    this.#changed();
  }
}
