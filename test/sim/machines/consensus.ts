import type { Clock } from '../../../common/ports/clock.ts';
import type { Disk } from '../../../common/ports/disk.ts';
import type { Entropy } from '../../../common/ports/entropy.ts';
import { LocalConsensusPort } from '../../../manager/consensus/local-port.ts';
import { driverOptions, type DriverOptions } from '../../../manager/consensus/options.ts';
import type { Peers } from '../../../manager/consensus/peers.ts';
import type {
  ConsensusPort,
  FromConsensus,
  Leadership,
  ToConsensus,
} from '../../../manager/consensus/port.ts';
import type { ConfState } from '../../../manager/raft/snapshot.ts';
import { emptyConfState } from '../../../manager/raft/snapshot.ts';
import type { Message } from '../../../manager/raft/message.ts';
import { clusterId, testCipher } from '../../lib/manager/consensus.ts';
import type { RaftWatch } from '../checks/raft-watch.ts';
import type { RunWatch } from '../checks/run-watch.ts';
import type { Incarnation } from './incarnation.ts';

export interface SimConsensusParts {
  readonly memberId: number;
  readonly founderRaftId: number;
  /** If true, the manager starts as the only Raft member and ignores the stored configuration. */
  readonly recover: boolean;
  readonly disk: Disk;
  /** The consensus thread's clock, whose timers do not fire while the thread is paused. */
  readonly clock: Clock;
  /**
   * The clock for messages between the main and consensus threads. It keeps running while either
   * thread is paused.
   */
  readonly world: Clock;
  readonly entropy: Entropy;
  readonly peers: Peers;
  readonly watch: RaftWatch;
  readonly main: Incarnation;
  readonly thread: Incarnation;
  /** The latency of a message between the main thread and the consensus thread, in milliseconds. */
  readonly handOverMs: number;
  readonly changes: Partial<DriverOptions>;
  /** Wraps the port between the two threads to plant a bug. */
  readonly planted: (port: ConsensusPort) => ConsensusPort;
  /** Called when the consensus thread reports a change of leadership. */
  readonly led: (leadership: Leadership) => void;
}

/**
 * The simulated consensus thread of one manager. It keeps running while the main thread is paused.
 */
export class SimConsensus implements ConsensusPort {
  readonly done: Promise<void>;
  leadership: Leadership = { term: 0, leader: undefined, self: false };
  confState: ConfState = emptyConfState;
  readonly #local: LocalConsensusPort;
  /**
   * The port through which the main thread talks to consensus, wrapped with the invariant checks.
   */
  readonly #port: ConsensusPort;
  readonly #led: (leadership: Leadership) => void;

  constructor(parts: SimConsensusParts) {
    const { memberId, founderRaftId, disk, clock, world, entropy, peers, main, thread } = parts;
    const options = driverOptions(
      { directory: '/raft', clusterId, memberId },
      { voters: [founderRaftId], recover: parts.recover, ...parts.changes },
    );
    const never = new AbortController().signal;
    const run = parts.watch.started(memberId);
    this.#led = parts.led;
    this.#local = new LocalConsensusPort(
      options,
      { disk, entropy, cipher: testCipher(), clock, peers: watchedPeers(peers, parts.watch, run) },
      (action, to) => {
        const receiver = to === 'main' ? main : thread;
        void world.sleep(parts.handOverMs, never).then(async () => {
          if (receiver.isPaused || receiver.isDead) await receiver.pass();
          action();
        });
      },
    );
    this.#port = parts.planted(watchedPort(this.#local, parts.watch, run));
    this.done = this.#local.done;
  }

  post(message: ToConsensus): void {
    this.#port.post(message);
  }

  receive(handler: (message: FromConsensus) => void): void {
    this.#port.receive((message) => {
      if (message.kind === 'members') this.confState = message.confState;
      if (message.kind === 'leadership') {
        this.leadership = message;
        this.#led(message);
      }
      handler(message);
    });
  }

  deliver(message: Message): void {
    this.#local.deliver(message);
  }

  async deliverSnapshot(message: Message, content: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#local.deliverSnapshot(message, content);
  }

  unreachable(id: number): void {
    this.#local.unreachable(id);
  }

  gone(id: number): void {
    this.#local.gone(id);
  }

  removed(incarnation: number): void {
    this.#local.removed(incarnation);
  }
}

function watchedPeers(peers: Peers, watch: RaftWatch, run: RunWatch): Peers {
  return {
    ...peers,
    send: (message) => {
      run.sent(message);
      watch.sent(message);
      peers.send(message);
    },
  };
}

function watchedPort(port: ConsensusPort, watch: RaftWatch, run: RunWatch): ConsensusPort {
  return {
    post: (message) => {
      run.posted(message);
      port.post(message);
    },
    receive: (handler) => {
      port.receive((message) => {
        run.told(message);
        watch.told(message);
        handler(message);
      });
    },
  };
}
