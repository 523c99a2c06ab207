import type { Clock } from '../../../common/ports/clock.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';
import { LocalResponse } from '../../dataplane/http/local-response.ts';
import type { RequestHead } from '../../dataplane/http/request-head.ts';

/** How long a request may wait for a task. */
export const httpHoldMs = 60_000;
/** The requests that may wait for one route, and their bytes. The proxy holds `heldRoutes` times as much. */
export const maxHeldRequests = 2_000;
const maxHeldBytes = 67_108_864;
const heldRoutes = 4;
/** The most of a body that reaches the proxy while the request waits: what it reads ahead and one more read, or the window of an HTTP/2 stream. */
const http1BodyBytes = 131_072;
const http2BodyBytes = 1_048_576;
/** Interval at which one waiting request of each route tries the tasks. */
const probeMs = 20;

const retryAfter = 'Retry-After: 5\r\n';
export const notReady: LocalResponse = new LocalResponse(
  503,
  'the service did not become ready in time\n',
  retryAfter,
);
export const tooManyHeld: LocalResponse = new LocalResponse(
  503,
  'too many requests wait for the service\n',
  retryAfter,
);
export const guardsChanged: LocalResponse = new LocalResponse(
  503,
  'the guards of the route have changed while the request waited\n',
  retryAfter,
);

export interface HeldRequest {
  /** True while the request waits for a task to accept its connection. */
  readonly isDialing: boolean;
  /** Leaves the queue and tries the service's tasks, if it has any. */
  resume(): void;
}

interface Queue {
  /** The bytes that each request is charged, oldest first. */
  readonly requests: Map<HeldRequest, number>;
  bytes: number;
  /** Requests that have left the queue, and may still be connecting. */
  dialing: HeldRequest[];
}

/**
 * The requests that wait for a service that wakes or restarts. One of them at a time tries to connect, and its success releases the next, so that they
 * do not overflow the task's listen backlog. A full backlog stalls that attempt for a second; meanwhile each response releases one request.
 * The timer runs only while a request waits.
 */
export class HeldRequests {
  readonly #clock: Clock;
  readonly #group: TaskGroup;
  readonly #onHeld: () => void;
  readonly #queues = new Map<string, Queue>();
  #count = 0;
  #bytes = 0;
  #isRunning = false;

  /** @param onHeld is called when a request is the first to wait for its route */
  constructor(clock: Clock, group: TaskGroup, onHeld: () => void) {
    this.#onHeld = onHeld;
    this.#clock = clock;
    this.#group = group;
  }

  get count(): number {
    return this.#count;
  }

  /** Returns false if there is no room for the request. */
  add(routeKey: string, held: HeldRequest, request: RequestHead): boolean {
    const queue = this.#queues.get(routeKey) ?? { requests: new Map(), bytes: 0, dialing: [] };
    const bytes = bytesOf(request);
    const fits = (count: number, used: number, factor: number): boolean =>
      count < factor * maxHeldRequests && used + bytes <= factor * maxHeldBytes;
    if (!fits(queue.requests.size, queue.bytes, 1) || !fits(this.#count, this.#bytes, heldRoutes))
      return false;
    this.#queues.set(routeKey, queue);
    queue.requests.set(held, bytes);
    queue.bytes += bytes;
    this.#count += 1;
    this.#bytes += bytes;
    if (queue.requests.size === 1) this.#onHeld();
    if (!this.#isRunning && !this.#group.signal.aborted) {
      this.#isRunning = true;
      this.#group.spawn('held requests', (signal) => this.#run(signal));
    }
    return true;
  }

  delete(routeKey: string, held: HeldRequest): void {
    const queue = this.#queues.get(routeKey);
    const bytes = queue?.requests.get(held);
    if (queue === undefined || bytes === undefined) return;
    queue.requests.delete(held);
    queue.bytes -= bytes;
    this.#count -= 1;
    this.#bytes -= bytes;
    if (queue.requests.size === 0) this.#queues.delete(routeKey);
  }

  /** Continues with a route's requests after a task has accepted or answered one that had waited. */
  release(routeKey: string, cause: 'accepted' | 'answered'): void {
    const queue = this.#queues.get(routeKey);
    if (queue !== undefined) resumeNext(queue, cause === 'answered');
  }

  /** Resumes the first request of each route. */
  probe(): void {
    for (const queue of this.#queues.values()) resumeNext(queue, false);
  }

  async #run(signal: AbortSignal): Promise<void> {
    while (this.#count > 0) {
      await this.#clock.sleep(probeMs, signal);
      this.probe();
    }
    this.#isRunning = false;
  }
}

/** Resumes requests until one has to connect. @param hasRoom lets it connect although others still do */
function resumeNext(queue: Queue, hasRoom: boolean): void {
  queue.dialing = queue.dialing.filter(({ isDialing }) => isDialing);
  if (queue.dialing.length > 0 && !hasRoom) return;
  for (const held of queue.requests.keys()) {
    held.resume();
    if (held.isDialing) queue.dialing.push(held);
    if (held.isDialing || queue.requests.has(held)) return;
  }
}

function bytesOf({ target, fields, bodyLength, version }: RequestHead): number {
  const most = version === '2' ? http2BodyBytes : http1BodyBytes;
  const bodyBytes = bodyLength < 0 ? most : Math.min(bodyLength, most);
  return target.length + fields.passed.length + bodyBytes;
}
