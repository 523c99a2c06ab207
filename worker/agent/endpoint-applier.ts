import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import type { NetworkSink } from '../../proto/ports/network-sink.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import type { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { newNetworkUpdate } from '../../proto/gen/dispatcher.ts';
import type { EndpointSet, NetworkUpdate } from '../../proto/gen/dispatcher.ts';
import { newJournalRecord } from '../../proto/gen/node.ts';
import type { JournalRecord } from '../../proto/gen/node.ts';
import type { Journal } from '../journal/journal.ts';
import { type EndpointServer, PortSink } from './port-sink.ts';
import { type Position, SinkFeeder, type SinkFeederParts } from './sink-feeder.ts';
import { deadlines } from '../deadlines.ts';

export interface EndpointApplierParts {
  readonly nodeId: string;
  readonly server: EndpointServer;
  readonly sinks: readonly NetworkSink[];
  /** The agent's journal, which persists the endpoint sets and the topology. */
  readonly journal: Journal;
  /**
   * Removes dead backends from an endpoint set before the sinks receive it. The journal stores the
   * unfiltered set.
   */
  readonly filter: (set: EndpointSet) => EndpointSet;
  readonly clock: Clock;
  readonly log: Log;
  /** Called when the published ports and all sinks have applied a newer endpoints version. */
  readonly applied: (version: number) => void;
}

/** A task or an attached container, and the endpoint set that lists it. */
export interface MemberKey {
  readonly setId: string;
  readonly memberId: string;
}

/** Persists the endpoint sets and the topology, and feeds them to the published ports and to each sink. A slow sink delays no other. */
export class EndpointApplier {
  readonly #parts: EndpointApplierParts;
  readonly #feeders: readonly SinkFeeder[];
  readonly #waiters = new Set<Wakeup>();
  #wanted: Position = { sequence: 0, version: 0, round: 0 };
  #applied: Position = this.#wanted;

  constructor(parts: EndpointApplierParts) {
    this.#parts = parts;
    const ports = new PortSink(parts.server);
    this.#feeders = [
      this.#feeder((update, version, signal) => ports.apply(update, version, signal)),
      ...parts.sinks.map((sink) => this.#feeder((update, _, signal) => sink.apply(update, signal))),
    ];
  }

  /** Applies the journal's state, then every update, until `group` ends. */
  start(group: TaskGroup): void {
    const { endpoints, topology, mark } = this.#parts.journal.content;
    if (endpoints.size > 0 || topology !== undefined)
      this.#feedRound(newNetworkUpdate({ complete: true }), mark.endpointsVersion);
    for (const feeder of this.#feeders) group.spawn('endpoints', (signal) => feeder.run(signal));
  }

  /** Persists a network update from the manager and passes it to the sinks. */
  receive(update: NetworkUpdate, version: number): void {
    const { journal } = this.#parts;
    const kept = new Set(update.put.map(({ serviceId }) => serviceId));
    const gone = update.complete
      ? [...journal.content.endpoints.keys()].filter((id) => !kept.has(id))
      : update.remove;
    const records: JournalRecord['record'][] = [
      ...gone.map((value) => ({ kind: 'forgetEndpoints', value }) as const),
      ...update.put.map((value) => ({ kind: 'endpoints', value }) as const),
      ...(update.topology ? [{ kind: 'topology', value: update.topology } as const] : []),
      { kind: 'mark', value: { ...journal.content.mark, endpointsVersion: version } },
    ];
    journal.append(records.map((record) => newJournalRecord({ record })));
    this.#feedRound(update, version);
  }

  /**
   * Sends the given endpoint sets to the sinks again, because `filter` now returns a different
   * result for them.
   */
  refeed(setIds: readonly string[]): void {
    const { endpoints } = this.#parts.journal.content;
    const put = setIds.flatMap((id) => endpoints.get(id) ?? []);
    this.#feed(newNetworkUpdate({ put }), this.#wanted);
  }

  /**
   * Resolves once this node's routes and DNS know the member, so that its first packet and its first query succeed.
   * @throws ShoalError `timeout` with the cause; the signal's reason when it aborts first
   */
  async whenRouted(member: MemberKey, signal: AbortSignal): Promise<void> {
    const deadline = { clock: this.#parts.clock, durationMs: deadlines.routedMs, signal };
    const isRouted = await withStallLimit(deadline, async (inner) => {
      if (!(await this.#until(() => this.#missing(member) === '', inner))) return false;
      const { sequence } = this.#wanted;
      return await this.#until(() => this.#applied.sequence >= sequence, inner);
    });
    if (isRouted) return;
    signal.throwIfAborted();
    const failure = this.#feeders.find(({ error }) => error !== '')?.error;
    const cause = this.#missing(member) || (failure ?? 'routes and DNS were not set up in time');
    throw new ShoalError('timeout', `overlay networking is not ready on this node: ${cause}`);
  }

  /**
   * Explains why the received network state cannot route to this container yet. Empty when it can.
   */
  #missing({ setId, memberId }: MemberKey): string {
    const { endpoints, topology } = this.#parts.journal.content;
    if (topology?.peers.some(({ nodeId }) => nodeId === this.#parts.nodeId) !== true)
      return 'the node has no tunnel address or no IPv4 data path address';
    const isListed = endpoints.get(setId)?.members.some(({ id }) => id === memberId) === true;
    return isListed ? '' : 'no manager has sent the addresses of the container';
  }

  /** Waits until `holds` returns true. @returns false when `signal` aborted first */
  async #until(holds: () => boolean, signal: AbortSignal): Promise<boolean> {
    const changed = new Wakeup();
    this.#waiters.add(changed);
    while (!holds() && !signal.aborted) await changed.wait(signal);
    this.#waiters.delete(changed);
    return holds();
  }

  #feedRound(update: NetworkUpdate, version: number): void {
    this.#feed(update, { version, round: this.#wanted.round + 1 });
  }

  #feed(update: NetworkUpdate, { version, round }: Omit<Position, 'sequence'>): void {
    this.#wanted = { sequence: this.#wanted.sequence + 1, version, round };
    for (const feeder of this.#feeders) feeder.note(update, this.#wanted);
    for (const waiter of this.#waiters) waiter.notify();
  }

  #feeder(apply: SinkFeederParts['apply']): SinkFeeder {
    const { journal, filter, clock, log } = this.#parts;
    const progressed = (): void => {
      this.#progressed();
    };
    return new SinkFeeder({ apply, state: () => journal.content, filter, progressed, clock, log });
  }

  #progressed(): void {
    const slowest = this.#feeders
      .map(({ applied }) => applied)
      .reduce((one, two) => (two.sequence < one.sequence ? two : one));
    if (slowest.sequence === this.#applied.sequence) return;
    const isNewRound = slowest.round !== this.#applied.round;
    this.#applied = slowest;
    if (isNewRound) this.#parts.applied(slowest.version);
    for (const waiter of this.#waiters) waiter.notify();
  }
}
