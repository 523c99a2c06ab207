import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';

import type { Testbed } from '../../integration/testbed/testbed.ts';

/** An insert that the server has acknowledged. */
export interface Insert {
  readonly kind: 'inserted';
  readonly atMs: number;
  readonly id: number;
  /** The address of the host through which the client sent it. */
  readonly address: string;
}

/** An attempt to open a new connection, with the time at which it began. */
interface Probe {
  readonly kind: 'accepted' | 'refused';
  readonly atMs: number;
}

export type ClientEvent = Insert | Probe;

/** Runs client/main.ts outside the hosts, against a port that all of them publish, and records what it reports. */
export class Client implements AsyncDisposable {
  readonly inserts: Insert[] = [];
  readonly #probes: Probe[] = [];
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;

  constructor(bed: Testbed, port: number) {
    const [program = '', ...prefix] = bed.outside;
    const script = join(import.meta.dirname, 'client', 'main.ts');
    const addresses = bed.hosts.map(({ address }) => address);
    const args = [...prefix, process.execPath, script, String(port), ...addresses];
    this.#child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    createInterface(this.#child.stdout).on('line', (line) => {
      const event = JSON.parse(line) as ClientEvent;
      if (event.kind === 'inserted') this.inserts.push(event);
      else this.#probes.push(event);
    });
  }

  /** The time from the first new connection that failed after `sinceMs` to the first success after the last failure. */
  refusedForMs(sinceMs: number): number {
    const times = (wanted: Probe['kind'], afterMs: number): number[] =>
      this.#probes.flatMap(({ kind, atMs }) => (kind === wanted && atMs > afterMs ? [atMs] : []));
    const refused = times('refused', sinceMs);
    if (refused.length === 0) return 0;
    return Math.min(...times('accepted', Math.max(...refused))) - Math.min(...refused);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode !== null) return;
    const closed = once(this.#child, 'close');
    this.#child.stdin.end();
    await closed;
  }
}
