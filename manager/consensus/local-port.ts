import { ConsensusDriver, type DriverPorts } from './driver.ts';
import type { DriverOptions } from './options.ts';
import type { Message } from '../raft/message.ts';
import { invariant } from '../../common/pure/invariant.ts';
import { ownMessage } from './message.ts';
import type { Envelope } from './peers.ts';
import type { ConsensusPort, FromConsensus, ToConsensus } from './port.ts';

/**
 * Schedules `action` asynchronously on the receiving side. Calls in one direction must keep their
 * order.
 */
export type HandOver = (action: () => void, to: 'driver' | 'main') => void;

/**
 * A `ConsensusPort` that runs consensus in the calling thread, for the simulator and tests.
 *
 * Messages are copied and delivered asynchronously and in order: in a microtask by default, or
 * after the virtual delay that `handOver` adds.
 */
export class LocalConsensusPort implements ConsensusPort {
  readonly #driver: ConsensusDriver;
  readonly #handOver: HandOver;
  readonly #toDriver: ToConsensus[] = [];
  readonly #toMain: FromConsensus[] = [];
  #handler: ((message: FromConsensus) => void) | undefined;
  /** Resolves when consensus has shut down. */
  readonly done: Promise<void>;

  constructor(options: DriverOptions, ports: DriverPorts, handOver: HandOver = queueMicrotask) {
    this.#handOver = handOver;
    this.#driver = new ConsensusDriver(options, ports, (message) => {
      this.#sendToMain(message);
    });
    this.done = this.#driver.run();
  }

  post(message: ToConsensus): void {
    this.#toDriver.push(ownMessage(message));
    this.#handOver(() => {
      const next = this.#toDriver.shift();
      if (next !== undefined) this.#driver.post(next);
    }, 'driver');
  }

  /** Passes a peer's Raft message to the driver. */
  deliver(message: Envelope): void {
    this.#driver.receive(message);
  }

  /** Passes a peer's snapshot to the driver. @throws as `ConsensusDriver.receiveSnapshot` does. */
  async deliverSnapshot(message: Message, content: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#driver.receiveSnapshot(message, content);
  }

  /** Reports that messages sent to member `id` may have been lost. */
  unreachable(id: number): void {
    this.#driver.unreachable(id);
  }

  /** Reports that the process of member `id` has exited. */
  gone(id: number): void {
    this.#driver.gone(id);
  }

  /** Reports that this member was removed, or excluded by the recovery that began `incarnation`. */
  removed(incarnation = 0): void {
    this.#driver.removed(incarnation);
  }

  receive(handler: (message: FromConsensus) => void): void {
    invariant(this.#handler === undefined, 'the port has one receiver');
    this.#handler = handler;
    this.#drain();
  }

  #sendToMain(message: FromConsensus): void {
    this.#toMain.push(ownMessage(message));
    this.#handOver(() => {
      this.#deliver();
    }, 'main');
  }

  #deliver(): void {
    if (this.#handler === undefined) return;
    const message = this.#toMain.shift();
    if (message !== undefined) this.#handler(message);
  }

  /** Schedules delivery of the messages that arrived before a handler was set. */
  #drain(): void {
    for (let count = this.#toMain.length; count > 0; count -= 1) {
      this.#handOver(() => {
        this.#deliver();
      }, 'main');
    }
  }
}
