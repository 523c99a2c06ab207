/** The pauses after the first attempts of a trial, and after every later one. Milliseconds. */
const firstPausesMs = [100, 200, 400, 800];
const pauseMs = 1000;
/** Attempts before a path fails: about 5 s for a new path, and 12 s for one that has passed before. */
const attemptsWhenNew = 8;
const attemptsWhenProven = 12;
/** In so many attempts the small echo must return without the large one. A slow peer or random loss affects both alike. */
const smallRepliesMin = 5;

const leastMtuBytes = 576;
/** The MTUs that are tried once packets of full size seem to be lost. */
const commonMtus = [1500, 1492, 1476, 1460, 1450, 1420, 1400, 1360, 1320, 1280, 1200, 1000];

export interface PathResult {
  /** `narrow`: only packets below full size pass. `kernelOnly`: the peer's kernel answers, and its daemon does not. */
  readonly kind: 'proven' | 'narrow' | 'unreachable' | 'kernelOnly';
  /** For `narrow`, the largest MTU that passed, otherwise 0. */
  readonly mtuBytes: number;
}

/**
 * The attempts to get a packet of full size to one peer and back. It counts attempts and reads no
 * clock, so a stalled caller fails no path.
 */
export class PathTrial {
  readonly #before: PathResult | undefined;
  readonly #attemptsMax: number;
  readonly #overheadBytes: number;
  #attempts = 0;
  /** The attempts during which an echo returned. */
  readonly #replies = new Set<number>();
  #largestBytes = 0;
  #hasKernelAnswered = false;

  constructor(before: PathResult | undefined, wasProven: boolean, overheadBytes: number) {
    this.#overheadBytes = overheadBytes;
    this.#before = before;
    this.#attemptsMax = wasProven ? attemptsWhenProven : attemptsWhenNew;
  }

  /** Starts an attempt. @returns the sizes of its echoes, where 0 is the smallest, and how long to wait for them */
  attempt(fullBytes: number): { readonly sizes: readonly number[]; readonly waitMs: number } {
    const mtus = this.#replies.size >= 2 ? commonMtus : [this.#before?.mtuBytes ?? 0];
    const between = mtus
      .map((mtu) => mtu - this.#overheadBytes)
      .filter((bytes) => bytes > this.#largestBytes && bytes < fullBytes);
    const waitMs = this.#before ? pauseMs : (firstPausesMs[this.#attempts] ?? pauseMs);
    this.#attempts += 1;
    return { sizes: this.isRoutine ? [fullBytes] : [fullBytes, ...between, 0], waitMs };
  }

  /** True during the first attempt on a working path. Smaller echoes and probes only explain a failure, so it needs none. */
  get isRoutine(): boolean {
    return this.#attempts === 1 && this.#before?.kind === 'proven';
  }

  /** Takes an echo below full size. */
  noteReply(packetBytes: number): void {
    this.#replies.add(this.#attempts);
    this.#largestBytes = Math.max(this.#largestBytes, packetBytes);
  }

  noteKernel(): void {
    this.#hasKernelAnswered = true;
  }

  /** The result of a trial in which no packet of full size has returned; undefined while it needs more attempts. */
  get failure(): PathResult | undefined {
    if (this.#attempts === 0) return undefined;
    const seen = this.#seen();
    if (isSameResult(seen, this.#before)) return seen;
    if (this.#attempts < this.#attemptsMax) return undefined;
    if (seen.kind !== 'narrow' || this.#replies.size >= smallRepliesMin) return seen;
    // The peer answered a few times and then no more.
    if (this.#attempts < 2 * this.#attemptsMax) return undefined;
    return this.#before ?? { kind: 'unreachable', mtuBytes: 0 };
  }

  #seen(): PathResult {
    const mtuBytes = Math.max(leastMtuBytes, this.#largestBytes + this.#overheadBytes);
    if (this.#replies.size > 0) return { kind: 'narrow', mtuBytes };
    if (!this.#hasKernelAnswered) return { kind: 'unreachable', mtuBytes: 0 };
    // A stopped daemon does not widen a path.
    return this.#before?.kind === 'narrow' ? this.#before : { kind: 'kernelOnly', mtuBytes: 0 };
  }
}

export function isSameResult(one: PathResult, two: PathResult | undefined): boolean {
  return one.kind === two?.kind && one.mtuBytes === two.mtuBytes;
}

export function isFault(result: PathResult | undefined): boolean {
  return result?.kind === 'narrow' || result?.kind === 'unreachable';
}
