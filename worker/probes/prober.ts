import type { Clock } from '../../common/ports/clock.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import {
  probeTickMs,
  type Alarm,
  type DetectorTargets,
  type PeerChange,
  type PeerDetector,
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
  #tickedAtMs = -Infinity;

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
        this.#tick(await this.#untilNextTick(signal));
      }
    } finally {
      this.#endProbes(0);
    }
  }

  /**
   * Sleeps until the detector has work. Missed ticks are not caught up, so each probe gets a full tick even after an event-loop stall.
   * @returns the number of idle ticks that were left out
   */
  async #untilNextTick(signal: AbortSignal): Promise<number> {
    const { clock, detector } = this.#parts;
    for (;;) {
      const { idleTicks } = detector;
      const passedMs = clock.nowMs() - this.#tickedAtMs;
      const durationMs = (idleTicks + 1) * probeTickMs - passedMs;
      if (durationMs <= 0) return Math.ceil(passedMs / probeTickMs) - 1;
      if (!(await this.#woken.waitUpTo({ clock, durationMs, signal }))) return idleTicks;
    }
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
          if (detector.idleTicks > 0) this.#woken.notify();
        }),
      ),
    );
    this.#endProbes(probeLifeTicks);
    if (changes.length > 0) changed(changes);
    this.#tickedAtMs = this.#parts.clock.nowMs();
  }

  #endProbes(keptTicks: number): void {
    const ended = this.#pending.splice(0, Math.max(0, this.#pending.length - keptTicks));
    for (const end of ended.flat()) end();
  }
}
