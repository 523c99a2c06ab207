import type { Clock } from '../../common/ports/clock.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { PathEcho } from '../../proto/gen/node.ts';
import { encodeEcho, type PacketSize } from '../dataplane/liveness/path-echo.ts';
import { isFault, isSameResult, PathTrial } from '../dataplane/liveness/path-trial.ts';
import type { PathResult } from '../dataplane/liveness/path-trial.ts';

/** Each round tests one working path again, and two that have failed. Milliseconds. */
const roundMs = 2000;
const faultsPerRound = 2;
/** The least time between two tests of a working path. Milliseconds. */
const restMs = 10_000;
/** At most so many peers get echoes at once, so that their replies fit into the socket's buffer. */
const burstPeers = 32;
const burstPauseMs = 20;

export interface PathProverParts {
  readonly clock: Clock;
  /** Sends a datagram to the peer's daemon. */
  readonly send: (nodeId: string, bytes: Uint8Array) => void;
  /** Sends a probe that the peer's kernel answers. @returns a function that ends the wait */
  readonly probe: (nodeId: string, answered: () => void) => () => void;
  readonly wasProven: (nodeId: string) => boolean;
  /** The peer's last result, which `changed` must update. */
  readonly resultOf: (nodeId: string) => PathResult | undefined;
  readonly changed: (nodeId: string, result: PathResult) => void;
}

interface Path {
  readonly nodeId: string;
  /** The peer's own full size. TCP uses the smaller of the two. */
  peerBytes: number;
  trial: PathTrial | undefined;
  /** During a trial, when the next attempt is due. Otherwise, when the last trial ended. */
  atMs: number;
  endProbe?: (() => void) | undefined;
}

/** Tests the paths to other nodes with echoes of full size: a new path at once, and then all in turn. */
export class PathProver {
  readonly #parts: PathProverParts;
  readonly #paths = new Map<string, Path>();
  readonly #woken = new Wakeup();
  #fullBytes = 0;
  #overheadBytes = 0;
  #roundAtMs = 0;

  constructor(parts: PathProverParts) {
    this.#parts = parts;
  }

  /** Tests the new peers, or all if the size has changed. */
  retarget(peers: ReadonlySet<string>, size: PacketSize | undefined): void {
    const { fullBytes = 0, overheadBytes = 0 } = size ?? {};
    this.#overheadBytes = overheadBytes;
    for (const [nodeId, path] of this.#paths) {
      if (peers.has(nodeId)) continue;
      path.endProbe?.();
      this.#paths.delete(nodeId);
    }
    const added = peers.difference(this.#paths);
    for (const nodeId of added)
      this.#paths.set(nodeId, { nodeId, peerBytes: Infinity, trial: undefined, atMs: 0 });
    for (const nodeId of fullBytes === this.#fullBytes ? added : peers) this.test(nodeId);
    this.#fullBytes = fullBytes;
  }

  /** Tests a path now, unless its test is under way. */
  test(nodeId: string): void {
    const { clock, resultOf, wasProven } = this.#parts;
    const path = this.#paths.get(nodeId);
    if (path === undefined || path.trial !== undefined) return;
    path.trial = new PathTrial(resultOf(nodeId), wasProven(nodeId), this.#overheadBytes);
    path.atMs = clock.nowMs();
    this.#woken.notify();
  }

  receive(nodeId: string, { isReply, packetBytes, fullBytes }: PathEcho): void {
    const path = this.#paths.get(nodeId);
    if (path === undefined || fullBytes === 0) return;
    path.peerBytes = fullBytes;
    const neededBytes = this.#neededBytes(path);
    if (isReply) {
      if (packetBytes >= neededBytes) this.#end(path, { kind: 'proven', mtuBytes: 0 });
      else path.trial?.noteReply(packetBytes);
      return;
    }
    this.#send(nodeId, Math.min(packetBytes, neededBytes), true);
    // The peer's tunnel is up, so the proof need not wait for the next attempt. Only a small request causes a large one, which rules out a loop.
    if (packetBytes === 0 && this.#parts.resultOf(nodeId)?.kind !== 'proven')
      this.#send(nodeId, neededBytes, false);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    try {
      while (!signal.aborted) {
        if (this.#paths.size === 0) await this.#woken.wait(signal);
        else {
          const durationMs = Math.max(burstPauseMs, Math.ceil(this.#step() - clock.nowMs()));
          await this.#woken.waitUpTo({ clock, durationMs, signal });
        }
      }
    } finally {
      for (const path of this.#paths.values()) path.endProbe?.();
    }
  }

  /** Makes the attempts that are due. @returns the time of the next one */
  #step(): number {
    const nowMs = this.#parts.clock.nowMs();
    if (nowMs >= this.#roundAtMs) this.#startRound(nowMs);
    const active = (): Path[] => [...this.#paths.values()].filter(({ trial }) => trial);
    const due = active().filter(({ atMs }) => atMs <= nowMs);
    for (const path of due.slice(0, burstPeers)) this.#attempt(path, nowMs);
    return Math.min(this.#roundAtMs, ...active().map(({ atMs }) => atMs));
  }

  #startRound(nowMs: number): void {
    this.#roundAtMs = nowMs + pollDelayMs(this.#parts.clock, roundMs);
    const hasFailed = ({ nodeId }: Path): boolean => isFault(this.#parts.resultOf(nodeId));
    const idle = [...this.#paths.values()]
      .filter(({ trial }) => trial === undefined)
      .toSorted((left, right) => left.atMs - right.atMs);
    const working = idle.find((path) => !hasFailed(path));
    if (working !== undefined && nowMs - working.atMs >= restMs) this.test(working.nodeId);
    for (const { nodeId } of idle.filter(hasFailed).slice(0, faultsPerRound)) this.test(nodeId);
  }

  #attempt(path: Path, nowMs: number): void {
    const { nodeId, trial } = path;
    if (trial === undefined) return;
    const { failure } = trial;
    if (failure !== undefined) return this.#end(path, failure);
    const { sizes, waitMs } = trial.attempt(this.#neededBytes(path));
    path.atMs = nowMs + waitMs;
    path.endProbe?.();
    path.endProbe = trial.isRoutine
      ? undefined
      : this.#parts.probe(nodeId, () => trial.noteKernel());
    for (const bytes of sizes) this.#send(nodeId, bytes, false);
  }

  #end(path: Path, result: PathResult): void {
    const { clock, resultOf, changed } = this.#parts;
    const before = resultOf(path.nodeId);
    path.trial = undefined;
    path.atMs = clock.nowMs();
    path.endProbe?.();
    path.endProbe = undefined;
    if (isSameResult(result, before)) return;
    changed(path.nodeId, result);
    if (!isFault(before) || isFault(result)) return;
    // Paths that failed together are likely to heal together.
    for (const nodeId of this.#paths.keys()) if (isFault(resultOf(nodeId))) this.test(nodeId);
  }

  #neededBytes({ peerBytes }: Path): number {
    return Math.min(this.#fullBytes, peerBytes);
  }

  #send(nodeId: string, packetBytes: number, isReply: boolean): void {
    this.#parts.send(nodeId, encodeEcho({ isReply, packetBytes, fullBytes: this.#fullBytes }));
  }
}
