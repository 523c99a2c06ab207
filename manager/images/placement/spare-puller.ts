import { backoffMs } from '../../../common/pure/backoff.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { loginRegistryOf } from '../../../common/pure/images/registry-auth.ts';
import { newReadOriginRequest, type FetchImageRequest } from '../../../proto/gen/images.ts';
import {
  imageFetchesClient,
  imageOriginsClient,
  spareImagesClient,
} from '../../../proto/rpc/images.ts';
import { deadlines } from '../../deadlines.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { NodeRow } from '../../store/rows.ts';
import { checkMs, type CopiesParts, type SpareCopies } from './spare-copies.ts';
import type { StandbyNeed } from './rules/standby-needs.ts';
import { unlessFailed } from '../unless-failed.ts';
import { runStep } from '../../leader/node-step.ts';

const sixHoursMs = 21_600_000;
const backoff = { firstMs: 60_000, maxMs: sixHoursMs };
/** In six hours. Docker Hub limits the pulls of an address or an account, and deploys need most of them. */
const hubPullsMax = 25;
const busyMs = 10_000;
/** The pause before a standby's next fetch. Disk care spares every service's images, but `docker image prune` does not. */
const againMs = { fetched: 900_000, refused: 60_000, unanswered: 10_000 };

export interface StandbyOutcome {
  readonly dueMs: number;
  /** Empty if the node has the image, and undefined if it has not answered or not tried. */
  readonly error: string | undefined;
}

/** Why a pull must not begin yet. The cause is empty if nothing is wrong. */
interface Wait {
  readonly cause: string;
  readonly untilMs: number;
}

/** Has nodes pull the images that a failover needs, and limits how often they ask a registry. */
export class SparePuller {
  readonly #parts: CopiesParts;
  /** By node, by node and image, and by image and login. */
  readonly #waits = new Map<string, Wait & { readonly pulls: number }>();
  #hubPullsAtMs: readonly number[] = [];

  constructor(parts: CopiesParts) {
    this.#parts = parts;
  }

  /** What keeps the node from pulling any image. */
  refusalOf(node: NodeRow): Wait | undefined {
    return this.#current(node.id);
  }

  waitOf(node: NodeRow, request: FetchImageRequest): Wait | undefined {
    return (
      this.#current(loginKey(request)) ??
      this.refusalOf(node) ??
      this.#current(nodeKey(node, request)) ??
      (isOfHub(request) ? this.#hubWait() : undefined)
    );
  }

  /** How often the node has recently pulled the image, or tried to. */
  pullsOf(node: NodeRow, request: FetchImageRequest): number {
    return this.#waits.get(nodeKey(node, request))?.pulls ?? 0;
  }

  /** Returns early if `signal` aborts. A pull that succeeds starts a backoff too, because a cron job may prune the image again and again. */
  async pull(
    node: NodeRow,
    request: FetchImageRequest,
    copies: SpareCopies,
    signal: AbortSignal,
  ): Promise<void> {
    const { channelTo, clock } = this.#parts;
    const name = nodeName(node);
    const step = { nodes: [{ nodeId: node.id }], repeat: 'bounded', signal } as const;
    let cause = '';
    try {
      const { hasBegun, hasYielded, diskPercentMax } = await runStep(this.#parts, step, (inner) =>
        spareImagesClient(channelTo(node.id)).pullSpare(request, {
          signal: inner,
          deadlineMs: deadlines.sparePullMs,
        }),
      );
      const nowMs = clock.nowMs();
      if (diskPercentMax > 0)
        cause = `the disk of ${name} would be more than ${diskPercentMax} % full`;
      if (!hasBegun) {
        this.#waits.set(node.id, { cause, untilMs: nowMs + (cause ? checkMs : busyMs), pulls: 0 });
        return;
      }
      if (isOfHub(request)) this.#countHubPull();
      const isKnown = await copies.check(node.id, { nowMs, silent: new Set(), signal }, 0);
      if (isKnown && !hasYielded && !copies.holders.has(node.id))
        cause ||= `on ${name} the tag names another image than the one that runs`;
    } catch (error) {
      if (signal.aborted) return;
      if (!isShoalError(error)) throw error;
      if (error.code === 'notFound')
        cause = `${name} cannot pull it: ${error.message.replace(`No such image: ${request.image}: `, '')}`;
    }
    this.#backOff(nodeKey(node, request), cause);
    if (cause !== '') this.#backOff(loginKey(request), cause);
  }

  /** A standby has only one node, so that node fetches as for a task: with no margin on its disk, and also a pushed image. */
  async fetchForStandby(need: StandbyNeed, signal: AbortSignal): Promise<StandbyOutcome> {
    const { channelTo, clock } = this.#parts;
    const { request } = need;
    const options = { signal, deadlineMs: deadlines.imageFetchMs };
    try {
      // The fetch is repeated, and only one that finds no copy on the node counts as a pull.
      const isHubPull = isOfHub(request) && !(await this.#isPresent(need, signal));
      // The limit is not recorded as an error, because an error bars the takeover.
      if (isHubPull && !need.isUrgent && this.#hubWait() !== undefined)
        return { dueMs: clock.nowMs() + checkMs, error: undefined };
      await imageFetchesClient(channelTo(need.nodeId)).fetchImage(request, options);
      if (isHubPull) this.#countHubPull();
      return { dueMs: clock.nowMs() + againMs.fetched, error: '' };
    } catch (cause) {
      if (signal.aborted || !isShoalError(cause)) throw cause;
      if (!['notFound', 'engineRefused', 'invalidArgument', 'diskFull'].includes(cause.code))
        return { dueMs: clock.nowMs() + againMs.unanswered, error: undefined };
      const error = `the image of service ${need.service}: ${cause.message}`;
      return {
        dueMs: clock.nowMs() + againMs.refused,
        error: error.slice(0, limits.taskTextLength),
      };
    }
  }

  async #isPresent({ nodeId, request }: StandbyNeed, signal: AbortSignal): Promise<boolean> {
    const origin = imageOriginsClient(this.#parts.channelTo(nodeId)).readOrigin(
      newReadOriginRequest({ image: request.image }),
      { signal, deadlineMs: deadlines.spareCheckMs },
    );
    return (await unlessFailed(origin, signal)) !== undefined;
  }

  #hubWait(): Wait | undefined {
    const untilMs = (this.#hubPullsAtMs.at(-hubPullsMax) ?? -Infinity) + sixHoursMs;
    if (untilMs <= this.#parts.clock.nowMs()) return undefined;
    const cause = `the cluster pulls at most ${hubPullsMax} spare images from Docker Hub in six hours`;
    return { cause, untilMs };
  }

  #countHubPull(): void {
    this.#hubPullsAtMs = [...this.#hubPullsAtMs, this.#parts.clock.nowMs()].slice(-hubPullsMax);
  }

  #current(key: string): Wait | undefined {
    const wait = this.#waits.get(key);
    return wait !== undefined && this.#parts.clock.nowMs() < wait.untilMs ? wait : undefined;
  }

  /** Each wait is four times as long as the one before. */
  #backOff(key: string, cause: string): void {
    const nowMs = this.#parts.clock.nowMs();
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

function nodeKey({ id }: NodeRow, request: FetchImageRequest): string {
  return `${id} ${loginKey(request)}`;
}

function isOfHub({ image, pushedImage }: FetchImageRequest): boolean {
  return !pushedImage && loginRegistryOf(image) === 'docker.io';
}
