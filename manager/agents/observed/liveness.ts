import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { ProbeReport } from '../../../proto/gen/dispatcher.ts';
import { graceEndMs, judgeNodes, type NodeEvidence } from '../liveness/judge-nodes.ts';
import type { ExpiredNode, Heartbeat, LivenessPort, NodeTraits } from './port.ts';

/** Two relays of one heartbeat yield times that differ by less than this, in milliseconds. */
const relayJitterMs = 250;

type Entry = Omit<NodeEvidence, keyof NodeTraits> & {
  /** Like `heardAtMs`, but only a heartbeat moves it. */
  readonly beatAtMs?: number;
};

/**
 * The heartbeats and probe reports of the nodes, as this manager sees them; not replicated. Every
 * manager keeps the table, so that a new leader already knows which nodes are alive.
 */
export class LivenessTable implements LivenessPort {
  readonly #entries = new Map<NodeId, Entry>();

  seen(nodeId: NodeId, nowMs: number, heartbeat: Heartbeat): boolean {
    const { ageMs, ...fields } = heartbeat;
    const known = this.#entries.get(nodeId);
    const heardAtMs = nowMs - ageMs;
    const isRepeated =
      known && ageMs > relayJitterMs && heardAtMs < known.heardAtMs + relayJitterMs;
    if (isRepeated) return false;
    const entry = known ?? newEntry(nodeId, heardAtMs, fields.periodMs);
    this.#entries.set(nodeId, {
      ...entry,
      ...fields,
      heardAtMs,
      beatAtMs: heardAtMs,
      notBeforeMs: 0,
      rule: undefined,
    });
    return true;
  }

  report(nodeId: NodeId, nowMs: number, report: ProbeReport): NodeId[] {
    const entry = this.#entries.get(nodeId);
    if (entry === undefined) return [];
    const before = entry.silentSinceMs;
    const silentSinceMs = new Map(
      report.silent.map(asId<'node'>).map((peerId) => [peerId, before.get(peerId) ?? nowMs]),
    );
    const answering = report.answering.map(asId<'node'>);
    this.#entries.set(nodeId, { ...entry, answering, silentSinceMs });
    return [...new Set(before.keys()).symmetricDifference(silentSinceMs)];
  }

  hasBeatSince(nodeId: NodeId, sinceMs: number): boolean {
    return (this.#entries.get(nodeId)?.beatAtMs ?? -Infinity) > sinceMs + relayJitterMs;
  }

  areAllPresent(nowMs: number): boolean {
    return this.#entries
      .values()
      .every(
        ({ heardAtMs, periodMs, isLeaving, notBeforeMs, silentSinceMs }) =>
          nowMs <= heardAtMs + periodMs + relayJitterMs &&
          nowMs >= notBeforeMs &&
          !isLeaving &&
          !silentSinceMs.keys().some((peerId) => this.#entries.has(peerId)),
      );
  }

  isSuspected(nodeId: NodeId): boolean {
    return this.#entries.values().some(({ silentSinceMs }) => silentSinceMs.has(nodeId));
  }

  grant(
    nodeId: NodeId,
    nowMs: number,
    periodMs: number,
    returnMs: number = limits.suspectGraceMs,
  ): void {
    const entry = this.#entries.get(nodeId) ?? newEntry(nodeId, nowMs, periodMs);
    const notBeforeMs = Math.max(entry.notBeforeMs, nowMs + returnMs);
    this.#entries.set(nodeId, { ...entry, notBeforeMs });
  }

  forget(nodeId: NodeId): void {
    this.#entries.delete(nodeId);
  }

  isOverdue(nodeId: NodeId, nowMs: number): boolean {
    const entry = this.#entries.get(nodeId);
    if (entry === undefined) return false;
    if (graceEndMs(entry) <= nowMs) return true;
    return entry.heardAtMs + limits.suspectGraceMs <= nowMs && this.isSuspected(nodeId);
  }

  forgive(lateMs: number): void {
    for (const [nodeId, entry] of this.#entries) {
      this.#entries.set(nodeId, {
        ...entry,
        heardAtMs: entry.heardAtMs + lateMs,
        notBeforeMs: entry.notBeforeMs + lateMs,
        silentSinceMs: new Map([...entry.silentSinceMs].map(([id, atMs]) => [id, atMs + lateMs])),
      });
    }
  }

  takeExpired(nowMs: number, traitsOf: (nodeId: NodeId) => NodeTraits): ExpiredNode[] {
    const nodes = [...this.#entries].map(([nodeId, entry]) => ({ ...entry, ...traitsOf(nodeId) }));
    const expired: ExpiredNode[] = [];
    for (const [nodeId, { rule, downAtMs, silentAtMs }] of judgeNodes(nodes, nowMs)) {
      const entry = this.#entries.get(nodeId);
      if (downAtMs <= nowMs) expired.push({ nodeId, rule, silentAtMs });
      else if (entry && entry.rule !== rule) this.#entries.set(nodeId, { ...entry, rule });
    }
    for (const { nodeId } of expired) this.forget(nodeId);
    return expired;
  }
}

function newEntry(nodeId: NodeId, heardAtMs: number, periodMs: number): Entry {
  return {
    nodeId,
    heardAtMs,
    periodMs,
    canBeAsked: false,
    isLeaving: false,
    notBeforeMs: 0,
    answering: [],
    silentSinceMs: new Map(),
    rule: undefined,
  };
}
