import type { Clock } from '../../../common/ports/clock.ts';
import type { Log } from '../../../common/ports/log.ts';
import { noMetrics, type Metrics } from '../../../common/ports/metrics.ts';
import { backoffMs } from '../../../common/pure/backoff.ts';
import { refused } from '../../../common/pure/errors.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import { Backlog } from './backlog.ts';
import { gapMessage, type PlacedMessage } from './message.ts';
import { publishedEvents, publishedGaps, waitingEvents } from './metrics.ts';
import type { CoreConnection, EventBroker, StreamConnection, StreamHead } from './port.ts';
import { beginning, isBefore, parseEventId, type Position } from './position.ts';
import { EventRecorder, type RecorderParts } from './recorder.ts';

/** Events that are sent to NATS before one acknowledgement. */
const maxNatsBatchEvents = 256;
/** The pause after a batch that is not full, in which the next batch gathers. */
const natsGatherMs = 25;
/** How often an idle manager checks its NATS connection and reads the stream's end. */
const natsPollMs = 1000;
/** How long the stream must stall before a follower publishes. */
const natsTakeoverMs = 3000;
/** How long the leader leaves other managers to supply missing events before it publishes a gap. */
const natsGapDelayMs = 10_000;
/** The longest pause between attempts to connect to NATS. */
const natsRetryMs = 2000;

export interface PublisherParts extends RecorderParts {
  readonly broker: EventBroker;
  /** True if this manager creates the cluster, so that no event can have been published before. */
  readonly isFounder: boolean;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics?: Metrics | undefined;
}

const retries = { firstMs: 100, maxMs: natsRetryMs };

/**
 * Publishes the cluster's events to NATS. It runs on every manager, and nothing waits for it.
 *
 * With JetStream, the stream's last message says where to continue, and each append is conditional
 * on the stream's end. Any manager can therefore publish safely. The leader does so at once, and a
 * follower only when the stream has stalled.
 */
export class EventPublisher implements Disposable {
  readonly #parts: PublisherParts;
  readonly #backlog = new Backlog();
  readonly #wakeup = new Wakeup();
  readonly #resources = new DisposableStack();
  readonly #countEvents: (by: number) => void;
  readonly #countGaps: (by: number) => void;
  #isLeader = false;
  /** Events up to here were applied before this manager led, or were replayed from its log. */
  #inherited = beginning;
  /** The newest event that the broker is known to have, and the stream's end at that time. */
  #confirmed = { position: beginning, sequence: 0 };
  #problem: string | undefined;
  #failures = 0;

  constructor(parts: PublisherParts) {
    this.#parts = parts;
    const { metrics = noMetrics } = parts;
    this.#countEvents = metrics.counter(publishedEvents);
    this.#countGaps = metrics.counter(publishedGaps);
    this.#resources.defer(metrics.gauge(waitingEvents, () => this.#backlog.size));
    const recorded = (): void => {
      if (this.#isLeader) this.#wakeup.notify();
    };
    this.#resources.use(new EventRecorder(parts, this.#backlog, recorded));
  }

  /** Why this manager cannot publish, for `shoal status`. */
  get warning(): string | undefined {
    if (this.#problem === undefined) return undefined;
    return `cannot publish events to NATS: ${this.#problem} (events waiting: ${this.#backlog.size})`;
  }

  setLeader(isLeader: boolean): void {
    if (isLeader && !this.#isLeader) this.#inherited = this.#backlog.end;
    this.#isLeader = isLeader;
    this.#wakeup.notify();
  }

  /**
   * Connects and publishes, and reconnects after every failure. Call it after the log replay.
   * @throws the reason of `signal` once it aborts
   */
  async run(signal: AbortSignal): Promise<void> {
    const { broker, clock, isFounder } = this.#parts;
    // A rehearsal records and publishes nothing.
    if (isRehearsal(this.#parts.store.view)) return this.#resources.dispose();
    this.#inherited = isFounder ? beginning : this.#backlog.end;
    for (;;) {
      try {
        await using connection = await broker.connect(signal);
        if (connection.kind === 'stream') await this.#followStream(connection, signal);
        else await this.#publishToCore(connection, signal);
      } catch (error) {
        signal.throwIfAborted();
        this.#failed(error instanceof Error ? error.message : String(error));
      }
      await clock.sleep(backoffMs(retries, this.#failures - 1), signal);
    }
  }

  [Symbol.dispose](): void {
    this.#resources.dispose();
  }

  /** Polls the stream's end, forgets what the stream has, and appends when it is this manager's turn. */
  async #followStream(stream: StreamConnection, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    let stalledSinceMs: number | undefined;
    for (;;) {
      const head = await stream.head(signal);
      const hasMoved = head.sequence !== this.#confirmed.sequence;
      this.#confirm(this.#resumePoint(head), head.sequence);
      const hasWork = this.#backlog.size > 0 || (this.#isLeader && this.#hasGap);
      if (hasMoved || !hasWork) {
        this.#succeeded();
        stalledSinceMs = undefined;
      }
      if (hasWork) stalledSinceMs ??= clock.nowMs();
      if (stalledSinceMs !== undefined && clock.nowMs() - stalledSinceMs >= this.#turnDelayMs()) {
        await this.#appendUntilIdle(stream, signal);
        stalledSinceMs = undefined;
      } else if (this.#isLeader && hasWork) await clock.sleep(natsPollMs, signal);
      else await this.#awaitWork(signal);
    }
  }

  /** Returns the position up to which the stream needs no events. @throws if the stream is another cluster's */
  #resumePoint(head: StreamHead): Position {
    const { view } = this.#parts.store;
    if (head.sequence === 0) return beginning;
    const last = parseEventId(head.messageId);
    if (last === undefined) {
      // The last event expired or was purged. Older events may have been in the stream, so a gap
      // replaces them.
      if (head.sequence !== this.#confirmed.sequence)
        this.#backlog.dropWhile(({ timeMs }) => timeMs <= head.timeMs);
      return this.#confirmed.position;
    }
    const isReplaced = last.position.incarnation > (view.cluster()?.lifecycle.incarnation ?? 0);
    if (last.clusterId === view.clusterId() && !isReplaced) return last.position;
    const owner =
      last.clusterId === view.clusterId()
        ? 'a restored or recovered copy of this cluster'
        : `another cluster, ${last.clusterId}`;
    throw refused(
      `the stream holds the events of ${owner}; give each cluster its own --nats-prefix, or purge the stream`,
    );
  }

  /**
   * How long the stream must stall before this manager appends. A gap waits longest, because another
   * manager may still have the missing events.
   */
  #turnDelayMs(): number {
    if (!this.#hasGap) return this.#isLeader ? 0 : natsTakeoverMs;
    if (!this.#isLeader) return 2 * natsGapDelayMs;
    const nodes = this.#parts.store.view.nodes();
    const managers = nodes.filter(({ lifecycle }) => lifecycle.role === NodeRole.manager);
    return managers.length > 1 ? natsGapDelayMs : 0;
  }

  /** Appends batches until no event comes, the backlog overflows, or another manager appends. */
  async #appendUntilIdle(stream: StreamConnection, signal: AbortSignal): Promise<void> {
    // Only a batch's last message is acknowledged. The first message goes alone, so that the stream
    // states its reason if it refuses that message.
    for (let count = 1; count === 1 || !this.#hasGap; count = maxNatsBatchEvents) {
      const hasGap = this.#hasGap;
      const batch = hasGap ? [this.#gap()] : this.#backlog.peek(count);
      const last = batch.at(-1);
      if (last === undefined) return;
      const sequence = await stream.append(this.#confirmed.sequence, batch, signal);
      if (sequence !== undefined) {
        this.#confirm(last.position, sequence);
        this.#published(batch, hasGap);
      }
      if (sequence === undefined || this.#backlog.size < maxNatsBatchEvents)
        await this.#parts.clock.sleep(natsGatherMs, signal);
      if (sequence === undefined) return;
      if (this.#backlog.size === 0) await this.#awaitWork(signal);
    }
  }

  /**
   * Publishes without a stream. Nothing records what was published, so only the leader publishes,
   * it never sends an event twice, and it reports everything uncertain as a gap.
   */
  async #publishToCore(core: CoreConnection, signal: AbortSignal): Promise<void> {
    for (;;) {
      this.#backlog.dropThrough(this.#isLeader ? this.#inherited : this.#backlog.end);
      const hasGap = this.#isLeader && this.#hasGap;
      const batch = hasGap ? [this.#gap()] : this.#backlog.peek(maxNatsBatchEvents);
      const last = batch.at(-1);
      if (last !== undefined) this.#backlog.dropThrough(last.position);
      await core.publish(batch, signal);
      if (last !== undefined) this.#confirm(last.position, 0);
      this.#published(batch, hasGap);
      if (this.#backlog.size < maxNatsBatchEvents)
        await this.#parts.clock.sleep(natsGatherMs, signal);
      if (this.#backlog.size === 0) await this.#awaitWork(signal);
    }
  }

  /** True if the broker may lack events that the backlog no longer has. */
  get #hasGap(): boolean {
    return isBefore(this.#confirmed.position, this.#backlog.floor);
  }

  #gap(): PlacedMessage {
    return gapMessage({
      clusterId: this.#parts.store.view.clusterId() ?? '',
      position: this.#backlog.floor,
      timeMs: this.#parts.clock.wallMs(),
      reason: 'missed',
      serial: this.#confirmed.sequence + 1,
    });
  }

  #confirm(position: Position, sequence: number): void {
    this.#confirmed = { position, sequence };
    this.#backlog.dropThrough(position);
  }

  /** Waits for a leadership change or the leader's next event, at most one polling interval. */
  async #awaitWork(signal: AbortSignal): Promise<void> {
    await this.#wakeup.waitUpTo({ clock: this.#parts.clock, durationMs: natsPollMs, signal });
    signal.throwIfAborted();
  }

  #published(batch: readonly PlacedMessage[], isGap: boolean): void {
    this.#succeeded();
    this.#countEvents(batch.length);
    if (!isGap) return;
    this.#countGaps(1);
    this.#parts.log.at('warn', 'published a gap event: NATS subscribers may have missed events');
  }

  #succeeded(): void {
    if (this.#problem !== undefined) this.#parts.log.at('info', 'NATS accepts events again');
    this.#problem = undefined;
    this.#failures = 0;
  }

  #failed(problem: string): void {
    if (problem !== this.#problem)
      this.#parts.log.at('warn', 'cannot publish events to NATS; retrying', { problem });
    this.#problem = problem;
    this.#failures += 1;
  }
}
