import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { Presence, type EndpointSet, type NetworkMember } from '../../proto/gen/dispatcher.ts';
import { deadlines } from '../deadlines.ts';

/** The pause after each reset. The repeats cover a failed command, and clients that reconnect to a cached address. */
const repeatsMs: readonly number[] = [2000, 4000, 8000];
/** A container that ends this soon after its node's silence may have died with the node, without closing its connections. */
const aftermathMs = 60_000;

export interface LostMembersParts {
  readonly nodeId: string;
  /** Resets this node's connections to these addresses. @throws ShoalError when a command fails */
  readonly resetConnections?: (
    addresses: ReadonlySet<string>,
    signal: AbortSignal,
  ) => Promise<void>;
  readonly clock: Clock;
  readonly log: Log;
}

interface Doubt {
  member: NetworkMember;
  /** Infinity while the member's node answers probes. */
  silentSinceMs: number;
  /** Infinity while the member's node is silent or absent. */
  expiresAtMs: number;
  hasEnded: boolean;
  resets: number;
  notBeforeMs: number;
}

/**
 * Decides when connections to a container on another node are reset. The managers' word that a node is given up is not enough,
 * because only its daemon may be dead: it must also have ignored this node's probes for longer than a pause.
 */
export class LostMembers {
  readonly #parts: LostMembersParts;
  readonly #doubts = new Map<string, Doubt>();
  readonly #changed = new Wakeup();

  constructor(parts: LostMembersParts) {
    this.#parts = parts;
  }

  /** Takes all endpoint sets, and the ids of the nodes that answer no probes. */
  follow(sets: Iterable<EndpointSet>, silent: ReadonlySet<string>): void {
    const nowMs = this.#parts.clock.nowMs();
    const members = [...sets].flatMap((set) => set.members);
    for (const doubt of this.#doubts.values()) doubt.hasEnded = true;
    for (const member of members)
      if (member.nodeId !== this.#parts.nodeId)
        this.#note(member, silent.has(member.nodeId), nowMs);
    if (this.#doubts.size === 0) return;
    const held = new Set(members.flatMap(addressesOf));
    for (const [id, { member, hasEnded, expiresAtMs, resets }] of this.#doubts) {
      // The next holder of an address resets the old connections itself.
      const isOver = hasEnded && (resets > 0 || addressesOf(member).some((one) => held.has(one)));
      if (isOver || expiresAtMs <= nowMs) this.#doubts.delete(id);
    }
    this.#changed.notify();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    while (!signal.aborted) {
      const nextMs = this.#doubts.values().reduce((ms, one) => Math.min(ms, dueMs(one)), Infinity);
      const durationMs = Math.ceil(nextMs - clock.nowMs());
      if (durationMs <= 0) await this.#resetDue(signal);
      else if (durationMs === Infinity) await this.#changed.wait(signal);
      else await this.#changed.waitUpTo({ clock, durationMs, signal });
    }
  }

  #note(member: NetworkMember, isSilent: boolean, nowMs: number): void {
    const known = this.#doubts.get(member.id);
    const isDoubted = isSilent || member.presence !== Presence.present;
    if (known === undefined && !isDoubted) return;
    const progress = isSilent || member.presence === Presence.fenced ? known : undefined;
    this.#doubts.set(member.id, {
      member,
      silentSinceMs: isSilent ? Math.min(known?.silentSinceMs ?? nowMs, nowMs) : Infinity,
      expiresAtMs: isDoubted ? Infinity : Math.min(known?.expiresAtMs ?? 0, nowMs + aftermathMs),
      hasEnded: false,
      resets: progress?.resets ?? 0,
      notBeforeMs: progress?.notBeforeMs ?? -Infinity,
    });
  }

  async #resetDue(signal: AbortSignal): Promise<void> {
    const { clock, log, resetConnections } = this.#parts;
    const nowMs = clock.nowMs();
    const due = [...this.#doubts.values()].filter((doubt) => dueMs(doubt) <= nowMs);
    for (const doubt of due) {
      doubt.notBeforeMs = nowMs + (repeatsMs[doubt.resets] ?? Infinity);
      doubt.resets += 1;
      if (doubt.hasEnded) this.#doubts.delete(doubt.member.id);
    }
    try {
      await resetConnections?.(new Set(due.flatMap(({ member }) => addressesOf(member))), signal);
    } catch (error) {
      if (!isShoalError(error) || signal.aborted) throw error;
      log.at('warn', 'cannot reset the connections to lost tasks', { error });
    }
  }
}

/** The nodes that the managers miss, and that have containers. They need probes even without a backend. */
export function absentNodes(sets: Iterable<EndpointSet>): Set<string> {
  const nodes = new Set<string>();
  for (const { members } of sets)
    for (const { nodeId, presence } of members)
      if (presence !== Presence.present) nodes.add(nodeId);
  return nodes;
}

function dueMs({ member, hasEnded, silentSinceMs, notBeforeMs }: Doubt): number {
  if (hasEnded || member.presence === Presence.fenced) return notBeforeMs;
  if (member.presence !== Presence.givenUp) return Infinity;
  return Math.max(notBeforeMs, silentSinceMs + deadlines.peerSilenceMs);
}

function addressesOf({ addresses }: NetworkMember): string[] {
  return addresses.map(({ address }) => address.split('/')[0] ?? '');
}
