import { writeFile } from 'node:fs/promises';
import { onTestFailed, onTestFinished, vi } from 'vitest';

import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { VolumeSnapshot } from '../../../proto/http/volume-backups.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';

/** A service of a Compose file. Its `image` is a name of `images`, and `on` is its placement constraint. */
interface Service {
  readonly image: string;
  readonly on: string;
  readonly volumes?: readonly string[];
  readonly mode?: 'global';
  readonly [key: string]: unknown;
}

/** The stack of one step. It shows the cluster's status if the step fails, and is then removed with its volumes unless it `stays`. */
export class Stack {
  readonly #cluster: Cluster;
  readonly #name: string;

  constructor(cluster: Cluster, name: string, { stays = false } = {}) {
    this.#cluster = cluster;
    this.#name = name;
    let report = '';
    onTestFailed(() => console.log(report));
    // This hook runs before the one above.
    onTestFinished(async ({ task }) => {
      if (task.result?.state === 'fail') report = await this.#report();
      if (!stays) await cluster.must(`shoal stack rm --volumes --yes ${name}`);
    });
  }

  /** Deploys or updates the stack, with the volumes that its services mount. */
  async deploy(services: Readonly<Record<string, Service>>, flags = ''): Promise<void> {
    const project = { name: this.#name, services: {}, volumes: {} };
    for (const [name, { image, on, mode, ...rest }] of Object.entries(services)) {
      project.services[name] = {
        image: `${this.#cluster.registry}/${image}`,
        deploy: { mode, placement: { constraints: [on] } },
        ...rest,
      };
      for (const mount of rest.volumes ?? []) project.volumes[mount.split(':')[0]] = {};
    }
    await writeFile(this.#cluster.path(`${this.#name}.yaml`), JSON.stringify(project));
    await this.#cluster.must(`shoal deploy --yes -f ${this.#name}.yaml ${flags}`);
  }

  /** Waits until the service's PostgreSQL answers, and runs each statement in its own transaction. @returns the rows, one a line */
  async sql(service: string, ...statements: readonly string[]): Promise<string> {
    const name = `${this.#name}_${service}`;
    await vi.waitFor(() => this.#cluster.exec(name, 'pg_isready'), patience);
    return await this.#cluster.exec(name, psql(...statements));
  }

  /** The snapshots of one of the stack's volumes, the oldest first. */
  async snapshots(volume: string): Promise<readonly VolumeSnapshot[]> {
    const line = `shoal volume snapshots --json ${this.#name}_${volume}`;
    return JSON.parse(await this.#cluster.must(line));
  }

  async #report(): Promise<string> {
    const { stdout } = await this.#cluster.run(`exec 2>&1; set +e
      shoal status; shoal stack ps ${this.#name}; shoal volume ls
      timeout 20 shoal compose -f ${this.#name}.yaml logs --tail 15`);
    return stdout;
  }
}

/** A command line that stops at the first error. Flags may be appended. */
export function psql(...statements: readonly string[]): string {
  const commands = statements.map((statement) => `-c ${shellQuote(statement)}`);
  return `psql -XAtq -U postgres -v ON_ERROR_STOP=1 ${commands.join(' ')}`;
}
