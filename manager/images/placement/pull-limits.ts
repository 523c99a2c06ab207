import type { Clock } from '../../../common/ports/clock.ts';
import { backoffMs } from '../../../common/pure/backoff.ts';
import { limits } from '../../../common/pure/limits.ts';
import { loginRegistryOf } from '../../../common/pure/images/registry-auth.ts';
import type { FetchImageRequest } from '../../../proto/gen/images.ts';

const sixHoursMs = 21_600_000;
const backoff = { firstMs: 60_000, maxMs: sixHoursMs };
/** In six hours. Docker Hub limits the pulls of an address or an account, and deploys need most of them. */
const hubPullsMax = 25;

/** Why a pull must not begin yet. The cause is empty if nothing is wrong. */
interface Wait {
  readonly cause: string;
  readonly untilMs: number;
}

/** Limits how often nodes ask a registry for images that no deploy or move waits for. */
export class PullLimits {
  readonly #clock: Clock;
  /** By node, by node and image, and by image and login. */
  readonly #waits = new Map<string, Wait & { readonly pulls: number }>();
  #hubPullsAtMs: readonly number[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** What keeps the node from pulling any image. */
  refusalOf(nodeId: string): Wait | undefined {
    return this.#current(nodeId);
  }

  waitOf(nodeId: string, request: FetchImageRequest): Wait | undefined {
    return (
      this.#current(loginKey(request)) ??
      this.refusalOf(nodeId) ??
      this.#current(nodeKey(nodeId, request)) ??
      (isOfHub(request) ? this.hubWait() : undefined)
    );
  }

  hubWait(): Wait | undefined {
    const untilMs = (this.#hubPullsAtMs.at(-hubPullsMax) ?? -Infinity) + sixHoursMs;
    if (untilMs <= this.#clock.nowMs()) return undefined;
    const cause = `the cluster pulls at most ${hubPullsMax} spare images from Docker Hub in six hours`;
    return { cause, untilMs };
  }

  /** How often the node has recently pulled the image, or tried to. */
  pullsOf(nodeId: string, request: FetchImageRequest): number {
    return this.#waits.get(nodeKey(nodeId, request))?.pulls ?? 0;
  }

  countHubPull(): void {
    this.#hubPullsAtMs = [...this.#hubPullsAtMs, this.#clock.nowMs()].slice(-hubPullsMax);
  }

  recordRefusal(nodeId: string, wait: Wait): void {
    this.#waits.set(nodeId, { ...wait, pulls: 0 });
  }

  /** A pull that succeeds starts a backoff too, because a cron job may prune the image again and again. */
  recordPull(nodeId: string, request: FetchImageRequest, failure: string): void {
    this.#backOff(nodeKey(nodeId, request), failure);
    if (failure !== '') this.#backOff(loginKey(request), failure);
  }

  #current(key: string): Wait | undefined {
    const wait = this.#waits.get(key);
    return wait !== undefined && this.#clock.nowMs() < wait.untilMs ? wait : undefined;
  }

  /** Each wait is four times as long as the one before. */
  #backOff(key: string, cause: string): void {
    const nowMs = this.#clock.nowMs();
    for (const [old, { untilMs }] of this.#waits)
      if (untilMs + 3 * sixHoursMs < nowMs) this.#waits.delete(old);
    const pulls = this.#waits.get(key)?.pulls ?? 0;
    const untilMs = nowMs + backoffMs(backoff, 2 * pulls);
    this.#waits.set(key, {
      cause: cause.slice(0, limits.taskTextLength).toWellFormed(),
      untilMs,
      pulls: pulls + 1,
    });
  }
}

/** A new login is tried at once. */
function loginKey({ image, registryAuth }: FetchImageRequest): string {
  return `${image} ${registryAuth}`;
}

function nodeKey(nodeId: string, request: FetchImageRequest): string {
  return `${nodeId} ${loginKey(request)}`;
}

export function isOfHub({ image, pushedImage }: FetchImageRequest): boolean {
  return !pushedImage && loginRegistryOf(image) === 'docker.io';
}
