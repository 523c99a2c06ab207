import type { NodeId } from '../../common/pure/ids.ts';
import type { LimitRefusal } from '../../proto/gen/traffic.ts';

/** Refusals with shorter gaps than this are one run. */
const gapMs = 20_000;
/** A run of this length is a problem. */
const lastingMs = 45_000;
/** The problem ends this long after the last refusal. */
const lingerMs = 60_000;
/** Slow requests are often rare, so a single timeout is a problem, and stays one for longer. */
const timeoutLingerMs = 180_000;

/** A limit that has refused clients for long, with its latest refusal. */
export interface LastingRefusal extends LimitRefusal {
  readonly nodeId: NodeId;
  readonly forMs: number;
}

interface Run {
  readonly latest: LimitRefusal;
  readonly nodeId: NodeId;
  readonly firstMs: number;
  readonly lastMs: number;
}

/** Tracks for how long each limit of the proxies has refused clients, on any node. */
export class RefusedClients {
  readonly #runs = new Map<string, Run>();

  note(nodeId: NodeId, latest: LimitRefusal, nowMs: number): void {
    const key = `${latest.limit} ${latest.serviceId} ${latest.route}`;
    const run = this.#runs.get(key);
    const firstMs = run === undefined || hasEnded(run, nowMs) ? nowMs : run.firstMs;
    this.#runs.set(key, { latest, nodeId, firstMs, lastMs: nowMs });
  }

  list(nowMs: number): LastingRefusal[] {
    this.prune(nowMs);
    return [...this.#runs.values()]
      .filter(isLasting)
      .map(({ latest, nodeId, firstMs }) => ({ ...latest, nodeId, forMs: nowMs - firstMs }));
  }

  prune(nowMs: number): void {
    for (const [key, run] of this.#runs) if (hasEnded(run, nowMs)) this.#runs.delete(key);
  }
}

function isLasting({ latest, firstMs, lastMs }: Run): boolean {
  return latest.limit === 'timeout' || lastMs - firstMs >= lastingMs;
}

function hasEnded(run: Run, nowMs: number): boolean {
  if (run.latest.limit === 'timeout') return nowMs - run.lastMs > timeoutLingerMs;
  return nowMs - run.lastMs > (isLasting(run) ? lingerMs : gapMs);
}
