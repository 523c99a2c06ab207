import type { Clock } from '../../common/ports/clock.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { probeTickMs } from '../dataplane/liveness/peer-detector.ts';
import type {
  Alarm,
  DetectorTargets,
  PeerChange,
  PeerDetector,
} from '../dataplane/liveness/peer-detector.ts';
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
  /** Sends an alarm to the other nodes. */
  readonly raise: (alarm: Alarm) => void;
}

/**
 * Drives the peer failure detector and sends its probes. Sets no timer while there is no peer to
 * probe.
 */
export class Prober {
  readonly #parts: ProberParts;
  readonly #woken = new Wakeup();
  /** The cancel functions of the probes sent in recent ticks, oldest tick first. */
  readonly #pending: (readonly (() => void)[])[] = [];
  #targets: TunnelPeers = { address: '', peers: new Map() };

  constructor(parts: ProberParts) {
    this.#parts = parts;
  }

  retarget(targets: TunnelPeers, nodes: Omit<DetectorTargets, 'targets'>): void {
    this.#targets = targets;
    this.#parts.detector.retarget({ ...nodes, targets: new Set(targets.peers.keys()) });
    this.#woken.notify();
  }

  /** Follows another node's alarm. */
  check(alarm: Alarm): void {
    this.#parts.detector.check(alarm);
    this.#woken.notify();
  }

  async run(signal: AbortSignal): Promise<void> {
    try {
      while (!signal.aborted) {
        if (this.#targets.peers.size === 0) {
          this.#endProbes(0);
          await this.#woken.wait(signal);
          continue;
        }
        this.#tick(await this.#skipIdleTicks(signal));
        // Missed ticks are not caught up, so each probe gets a full tick even after an event-loop
        // stall.
        await this.#parts.clock.sleep(probeTickMs, signal);
      }
    } finally {
      this.#endProbes(0);
    }
  }

  /** Sleeps until the detector has work. @returns the number of ticks that have passed */
  async #skipIdleTicks(signal: AbortSignal): Promise<number> {
    const { clock, detector } = this.#parts;
    const { idleTicks } = detector;
    if (idleTicks === 0) return 0;
    const startMs = clock.nowMs();
    const timer = { isOver: false };
    const wake = (): void => {
      timer.isOver = true;
      this.#woken.notify();
    };
    // The timer is left to run out after an early wake-up, which is cheaper than an abort signal for each round.
    clock.sleep(idleTicks * probeTickMs, signal).then(wake, wake);
    while (!timer.isOver && !signal.aborted && detector.idleTicks > 0)
      await this.#woken.wait(signal);
    signal.throwIfAborted();
    return timer.isOver ? idleTicks : Math.ceil((clock.nowMs() - startMs) / probeTickMs);
  }

  #tick(skippedTicks: number): void {
    const { sockets, detector, changed, raise } = this.#parts;
    const { address: from, peers } = this.#targets;
    const { probe, changes, alarm } = detector.tick(skippedTicks);
    if (alarm !== undefined) raise(alarm);
    this.#pending.push(...Array.from({ length: Math.min(skippedTicks, probeLifeTicks) }, () => []));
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
