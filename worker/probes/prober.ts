import type { Clock } from '../../common/ports/clock.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { probeTickMs } from '../dataplane/liveness/peer-detector.ts';
import type { PeerChange, PeerDetector } from '../dataplane/liveness/peer-detector.ts';
import type { PeerSockets, TunnelPeers } from './port.ts';

/**
 * Number of ticks that a probe waits for a late response. The probe is cancelled before TCP would
 * retransmit its SYN.
 */
const probeLifeTicks = 5;

export interface ProberParts {
  readonly sockets: PeerSockets;
  readonly detector: PeerDetector;
  readonly clock: Clock;
  readonly changed: (changes: readonly PeerChange[]) => void;
}

/**
 * Drives the peer failure detector and sends its probes. Sets no timer while there is no peer to
 * probe.
 */
export class Prober {
  readonly #parts: ProberParts;
  readonly #retargeted = new Wakeup();
  /** The cancel functions of the probes sent in recent ticks, oldest tick first. */
  readonly #pending: (readonly (() => void)[])[] = [];
  #targets: TunnelPeers = { address: '', peers: new Map() };

  constructor(parts: ProberParts) {
    this.#parts = parts;
  }

  /** @param members ids of all nodes of the cluster */
  retarget(targets: TunnelPeers, members: ReadonlySet<string>): void {
    this.#targets = targets;
    this.#parts.detector.retarget({ targets: new Set(targets.peers.keys()), members });
    this.#retargeted.notify();
  }

  async run(signal: AbortSignal): Promise<void> {
    try {
      while (!signal.aborted) {
        if (this.#targets.peers.size === 0) {
          this.#endProbes(0);
          await this.#retargeted.wait(signal);
          continue;
        }
        this.#tick();
        // Missed ticks are not caught up, so each probe gets a full tick even after an event-loop
        // stall.
        await this.#parts.clock.sleep(probeTickMs, signal);
      }
    } finally {
      this.#endProbes(0);
    }
  }

  #tick(): void {
    const { sockets, detector, changed } = this.#parts;
    const { address: from, peers } = this.#targets;
    const { probe, changes } = detector.tick();
    this.#pending.push(
      probe.map((nodeId) =>
        sockets.probe({ from, to: peers.get(nodeId) ?? '' }, (outcome) => {
          detector.note(nodeId, outcome);
        }),
      ),
    );
    this.#endProbes(probeLifeTicks);
    if (changes.length > 0) changed(changes);
  }

  #endProbes(keptTicks: number): void {
    const ended = this.#pending.splice(0, Math.max(0, this.#pending.length - keptTicks));
    for (const end of ended.flat()) end();
  }
}
