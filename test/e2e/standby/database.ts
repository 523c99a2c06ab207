import { strict as assert } from 'node:assert';
import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';

import type { ClusterVolume } from '../../../proto/http/volumes.ts';
import { postgresData } from '../../integration/lib/postgres-image.ts';
import type { WorkerMachine } from '../../integration/testbed/worker-machine.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import { patienceMs, postgresImage, until, type MachineCluster } from './cluster.ts';
import { isInSync } from './drbd.ts';

export type Say = (line: string) => void;

type Target = Pick<WorkerMachine, 'address'>;

interface Acknowledgement {
  readonly id: number;
  readonly target: string;
  readonly sentMs: number;
  readonly atMs: number;
}

export interface Pair {
  readonly home: WorkerMachine;
  readonly standby: WorkerMachine;
}

const networking = {
  /** A deposed home's server stays reachable, whatever Shoal does to its routes. */
  host: `network_mode: host
    deploy:
      labels: { shoal.placement.sticky: "false" }
      placement: { constraints: [node.role == worker] }`,
  /** Every node forwards the port to the home. */
  overlay: 'ports: ["0.0.0.0:5432:5432"]',
};

const composeFile = (network: keyof typeof networking) => `services:
  db:
    image: ${postgresImage}
    restart: always
    stop_signal: SIGINT
    stop_grace_period: 60s
    volumes: ["pgdata:${postgresData}"]
    ${networking[network]}
volumes:
  pgdata:
    labels: { shoal.standby: 512M }
`;

/** Deploys PostgreSQL as the service `shop_db`, on the volume `shop_pgdata`, which has a standby. */
export async function deployDatabase(
  cluster: MachineCluster,
  network: keyof typeof networking = 'host',
): Promise<void> {
  const file = join(cluster.manager.node.directory, 'compose.yaml');
  await writeFile(file, composeFile(network));
  // An emulated machine is ready before it has found DRBD.
  await until('the plan has a standby', async () =>
    outputOf(await cluster.shoal('deploy', '--plan', '-f', file, 'shop')),
  );
  outputOf(await cluster.shoal('deploy', '--yes', '-f', file, 'shop'));
}

/** Runs each statement in a transaction of its own. @returns the rows */
export async function query(
  cluster: MachineCluster,
  { address }: WorkerMachine,
  ...statements: readonly string[]
): Promise<string> {
  const psql = [
    'psql',
    '-XAtq',
    '-vON_ERROR_STOP=1',
    '-Upostgres',
    '-h',
    address,
    ...statements.map((sql) => `--command=${sql}`),
  ];
  return outputOf(await runCommand([...cluster.bed.outside, ...psql], {}, patienceMs / 4));
}

export const seconds = (durationMs: number): string => `${(durationMs / 1000).toFixed(1)} s`;

/** A client that writes to the deployed database through each of `nodes`, and records what is acknowledged. */
export class Database implements Disposable {
  readonly cluster: MachineCluster;
  readonly acknowledged: Acknowledgement[] = [];
  readonly #writer: ChildProcessByStdio<Writable, Readable, null>;

  constructor(cluster: MachineCluster, nodes: readonly Target[] = cluster.bed.machines) {
    this.cluster = cluster;
    const [program = '', ...prefix] = cluster.bed.outside;
    const script = join(import.meta.dirname, 'writer', 'main.ts');
    const targets = nodes.map(targetOf);
    this.#writer = spawn(program, [...prefix, process.execPath, script, ...targets], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    createInterface(this.#writer.stdout).on('line', (line) => {
      this.acknowledged.push(JSON.parse(line));
    });
  }

  /** Waits until rows that are sent from now on have been acknowledged. @returns the machine that did so */
  async untilWritable(machines = this.cluster.bed.machines): Promise<WorkerMachine> {
    const sinceMs = Date.now();
    const names = machines.map(({ name }) => name).join(' or ');
    return await until(`${names} acknowledges writes`, () =>
      machines.find((machine) => this.#countSince(machine, sinceMs) >= 5),
    );
  }

  /** Waits until Shoal and both kernels say that the copies are equal, and the home acknowledges writes. */
  async untilInSync(): Promise<Pair> {
    const named = (name) => this.cluster.bed.machines.find((machine) => machine.name === name);
    return await until('the volume is in sync and takes writes', async () => {
      const volumes = await this.cluster.get<ClusterVolume[]>('/shoal/volumes?size=false');
      const volume = volumes.find(({ Name }) => Name === 'shop_pgdata');
      assert.equal(volume?.Standby?.State, 'in-sync', JSON.stringify(volume));
      const home = named(volume.Home?.Node);
      const standby = named(volume.Standby.Node);
      assert.ok(home && standby && this.#countSince(home, Date.now() - 3000) > 0, 'no writes');
      return (await isInSync(home)) && (await isInSync(standby)) && { home, standby };
    });
  }

  /** The acknowledged rows that the server lacks. */
  async missingRows(): Promise<Acknowledgement[]> {
    return await until('psql reads the table', async () => {
      const machine = await this.untilWritable();
      const expected = [...this.acknowledged];
      const ids = await query(this.cluster, machine, 'select id from inserted');
      const stored = new Set(ids.split('\n').map(Number));
      return expected.filter(({ id }) => !stored.has(id));
    });
  }

  async assertIntact(): Promise<void> {
    const missing = await this.missingRows();
    const ends = JSON.stringify([missing[0], missing.at(-1)]);
    assert.equal(missing.length, 0, `${missing.length} acknowledged rows are missing: ${ends}`);
  }

  /** The longest time without an acknowledgement between `sinceMs` and now. */
  longestPauseMs(sinceMs: number): number {
    const times = this.acknowledged.map(({ atMs }) => atMs).filter((atMs) => atMs > sinceMs);
    return [...times, Date.now()].reduce(
      (longestMs, atMs, index) => Math.max(longestMs, atMs - (times[index - 1] ?? sinceMs)),
      0,
    );
  }

  [Symbol.dispose](): void {
    this.#writer.stdin.end();
  }

  #countSince(machine: WorkerMachine, sinceMs: number): number {
    const wanted = targetOf(machine);
    return this.acknowledged.filter(({ target, sentMs }) => sentMs > sinceMs && target === wanted)
      .length;
  }
}

function targetOf({ address }: Target): string {
  return `${address}:5432`;
}
