import { callSocket } from '../../../deploy/quickstart/socket-http.ts';
import type { Host } from '../../integration/testbed/host.ts';

/** The time during which one container ran. */
export interface ServerRun {
  readonly host: Host;
  readonly containerId: string;
  readonly fromMs: number;
  /** Infinity while the container runs. */
  toMs: number;
}

interface EngineEvent {
  readonly Action: string;
  readonly Actor: { readonly ID: string };
  readonly timeNano: number;
}

/**
 * Records when the containers of one service ran, from the engines' own events and without asking Shoal. All hosts share one clock.
 *
 * An engine remembers only its last 256 events, so call `refresh` at least once for each step.
 */
export class ServerRuns {
  readonly #runs: ServerRun[] = [];
  /** The hosts that have power, each with the time of the last event that was read. */
  readonly #readUpToMs = new Map<Host, number>();
  readonly #filters: string;

  constructor(hosts: readonly Host[], service: string) {
    for (const host of hosts) this.watch(host);
    const label = [`com.docker.swarm.service.name=${service}`];
    this.#filters = JSON.stringify({ type: ['container'], event: ['start', 'die'], label });
  }

  get all(): readonly ServerRun[] {
    return this.#runs;
  }

  /** Describes each pair of containers that ran at the same time. */
  get overlaps(): string[] {
    const runs = this.#runs.toSorted((one, two) => one.fromMs - two.fromMs);
    return runs.flatMap((earlier, index) =>
      runs
        .slice(index + 1)
        .filter(({ fromMs }) => fromMs < earlier.toMs)
        .map((later) => `${describe(later)} started while ${describe(earlier)} ran`),
    );
  }

  /** Reads the events of `host` from now on. */
  watch(host: Host): void {
    this.#readUpToMs.set(host, Date.now());
  }

  /** Cuts the host's power, which ends its containers without an event. */
  async powerOff(host: Host): Promise<void> {
    await this.refresh();
    this.#readUpToMs.delete(host);
    await host.powerOff();
    for (const run of this.#runs) if (run.host === host) run.toMs = Math.min(run.toMs, Date.now());
  }

  async refresh(): Promise<void> {
    for (const [host, readUpToMs] of this.#readUpToMs) {
      const events = await this.#events(host);
      for (const { Action: action, Actor: actor, timeNano } of events) {
        const atMs = timeNano / 1e6;
        if (atMs <= readUpToMs) continue;
        this.#readUpToMs.set(host, atMs);
        const containerId = actor.ID;
        if (action === 'start')
          this.#runs.push({ host, containerId, fromMs: atMs, toMs: Infinity });
        else
          for (const run of this.#runs)
            if (run.containerId === containerId) run.toMs = Math.min(run.toMs, atMs);
      }
    }
  }

  async #events({ engine: { socketPath }, name }: Host): Promise<EngineEvent[]> {
    const until = (Date.now() / 1000).toFixed(3);
    const query = new URLSearchParams({ since: '1', until, filters: this.#filters });
    const path = `/events?${query.toString()}`;
    const { status, text } = await callSocket({ socketPath, method: 'GET', path, limitMs: 30_000 });
    if (status !== 200) throw new Error(`cannot read the events of ${name}: ${text}`);
    return text
      .split('\n')
      .flatMap((line) => (line === '' ? [] : [JSON.parse(line) as EngineEvent]));
  }
}

function describe({ host, containerId }: ServerRun): string {
  return `${containerId.slice(0, 12)} on ${host.name}`;
}
