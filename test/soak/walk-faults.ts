import { setTimeout as sleep } from 'node:timers/promises';

import type { Random } from '../../common/pure/random.ts';
import type { Host } from '../integration/testbed/host.ts';
import { hangDisk, hangEngine, pauseHost, slowSyncs } from '../integration/testbed/slow-host.ts';
import type { StruckFault } from '../walk/faults.ts';
import { slowFaultMs, type WalkFault, type WalkLimits } from '../walk/plan.ts';

const lastsMsMax = 180_000;

type Begin = (
  host: Host,
  all: readonly Host[],
  pick: number,
) => Promise<Disposable | AsyncDisposable>;

/** The sampled daemons must keep running, so no fault ends one. */
const begins: Record<keyof typeof slowFaultMs, Begin> = {
  hostPause: pauseHost,
  hungDisk: hangDisk,
  hungEngine: hangEngine,
  starved: async (host) => host.limitCpu(0.1),
  slowSyncs: async (_, all, pick) => {
    const slowed = new DisposableStack();
    for (const host of all) slowed.use(slowSyncs(host, [300, 500, 1000, 3000][pick % 4]));
    return slowed;
  },
};

export const drawFault: WalkLimits['fault'] = (random: Random) => {
  const kinds = Object.keys(begins);
  const kind = kinds[random.below(kinds.length)];
  const choices = slowFaultMs[kind].filter((ms) => ms <= lastsMsMax);
  return { kind, lastsMs: choices[random.below(choices.length)] };
};

/** The faults of one walk on real hosts. A host has one at a time. */
export class WalkFaults {
  readonly #hosts: readonly Host[];
  readonly #managers: readonly Host[];
  readonly #healed = new AbortController();
  readonly #struck: (StruckFault & { host: Host })[] = [];
  readonly #running: Promise<void>[] = [];

  constructor(hosts: readonly Host[], managers: readonly Host[]) {
    this.#managers = managers;
    this.#hosts = hosts;
  }

  strike(fault: WalkFault, say: (line: string) => void): void {
    this.#running.push(this.#hold(fault, say));
  }

  since(sinceMs: number): readonly StruckFault[] {
    return this.#struck.filter(({ endedMs }) => endedMs >= sinceMs);
  }

  /** False while the host neither runs nor answers. */
  answers(host: Host): boolean {
    return !this.#active().some((one) => one.host === host && one.kind === 'hostPause');
  }

  async heal(): Promise<void> {
    this.#healed.abort();
    await Promise.all(this.#running);
  }

  #active() {
    return this.#struck.filter(({ endedMs }) => endedMs === Infinity);
  }

  async #hold({ kind, node, afterMs, lastsMs, pick }: WalkFault, say): Promise<void> {
    const { signal } = this.#healed;
    const wait = (ms: number) => sleep(ms, undefined, { signal }).catch(() => undefined);
    const host = this.#hosts[node % this.#hosts.length];
    await wait(afterMs);
    if (signal.aborted || this.#active().some((one) => one.host === host)) return;
    const nodes = (kind === 'slowSyncs' ? this.#hosts : [host]).map(({ name }) => name);
    const period = { beganMs: performance.now(), endedMs: Infinity };
    const struck = { kind, host, nodes, hasHitManager: this.#managers.includes(host), ...period };
    this.#struck.push(struck);
    try {
      await using _fault = await begins[kind](host, this.#hosts, pick);
      say(`${kind} on ${host.name}`);
      await wait(lastsMs ?? lastsMsMax);
    } finally {
      struck.endedMs = performance.now();
      say(`${kind} on ${host.name} ends`);
    }
  }
}
