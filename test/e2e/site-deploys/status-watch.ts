import { setTimeout as sleep } from 'node:timers/promises';

import type { CommandResult } from '../lib/clients.ts';
import type { Cluster } from '../lib/project-cluster.ts';
import { eventually } from '../lib/shoal-node.ts';

type Check = CommandResult & { readonly atMs: number };

/** Runs `shoal status --check` on the first host again and again. */
export class StatusWatch implements AsyncDisposable {
  readonly checks: Check[] = [];
  readonly #running: Promise<void>;
  #isStopped = false;

  constructor(cluster: Cluster) {
    this.#running = this.#run(cluster);
  }

  /** Waits for the first check that starts at `atMs` or later. */
  async after(atMs: number): Promise<Check> {
    const find = async () => this.checks.find((check) => check.atMs >= atMs);
    return await eventually('status answers', find, atMs - Date.now() + 60_000);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async #run({ bed }: Cluster): Promise<void> {
    while (!this.#isStopped) {
      const atMs = Date.now();
      this.checks.push({ ...(await bed.host(1).shoal('status', '--check')), atMs });
      await sleep(1500);
    }
  }
}
