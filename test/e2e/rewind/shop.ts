import { spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, vi } from 'vitest';

import type { BackupStatus } from '../../../proto/http/volume-backups.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import type { Server } from './images.ts';

/** Its commit lies between the two times. `afterMs` is infinite unless the server has acknowledged it. */
export interface Order {
  readonly id: number;
  readonly beforeMs: number;
  afterMs: number;
}

/** A stack with one PostgreSQL, and the orders that its client has sent. */
export class Shop {
  readonly name: string;
  readonly volume: string;
  orders: Order[] = [];
  readonly #cluster: Cluster;
  readonly #server: Server;
  #lastId = 0;

  constructor(cluster: Cluster, server: Server) {
    this.#cluster = cluster;
    this.#server = server;
    this.name = `shop${server.version}`;
    this.volume = `${this.name}_data`;
  }

  async deploy(backup?: { readonly rewind: string }, flags = '--yes'): Promise<string> {
    const { version, volume } = this.#server;
    const db = {
      image: `${this.#cluster.registry}/postgres:${version}`,
      environment: { POSTGRES_USER: 'shop', POSTGRES_PASSWORD: 'sesame' },
      ports: [`0.0.0.0:${5400 + version}:5432`],
      // The official image sets it, which `docker import` cannot.
      stop_signal: 'SIGINT',
      volumes: [`data:${volume}`],
      deploy: { placement: { constraints: ['node.labels.databases==yes'] } },
      'x-shoal': backup && { backup },
    };
    const project = { name: this.name, services: { db }, volumes: { data: {} } };
    await mkdir(this.#cluster.path(this.name), { recursive: true });
    await writeFile(this.#cluster.path(`${this.name}/compose.yaml`), JSON.stringify(project));
    return await this.shoal(`deploy ${flags}`);
  }

  /** Runs a command that must succeed in the project's directory, and logs it. @returns all that it printed */
  async shoal(line: string): Promise<string> {
    const startedMs = Date.now();
    const output = await this.#cluster.must(`exec 2>&1; shoal ${line}`, this.name);
    console.log(`$ shoal ${line} # ${Date.now() - startedMs} ms\n${output}`);
    return output;
  }

  /** Waits until the server answers, and runs the statement. @returns the rows, one a line */
  async sql(statement: string): Promise<string> {
    const run = async (text: string) => outputOf(await runCommand([...this.#psql, '-c', text], {}));
    await vi.waitFor(() => run('select'), patience);
    return await run(statement);
  }

  async storedIds(): Promise<readonly number[]> {
    return JSON.parse(
      await this.sql(`select coalesce(json_agg(id order by id), '[]') from orders`),
    );
  }

  /** Waits until the log has a history that began after `afterMs`, and a base for it. */
  async untilRestorable(afterMs: number): Promise<void> {
    const path = `/shoal/volumes/backup?name=${this.volume}`;
    await vi.waitFor(
      async () => {
        const { text } = await this.#cluster.bed.host(1).api('GET', path);
        const { Log }: BackupStatus = JSON.parse(text);
        expect(Date.parse(Log?.From ?? '')).toBeGreaterThan(afterMs);
      },
      { timeout: 180_000, interval: 1000 },
    );
  }

  /** Commits up to twenty orders a second over one connection while `work` runs. @returns those orders */
  async takeOrders(work: () => Promise<unknown>): Promise<readonly Order[]> {
    await this.sql('select');
    const count = this.orders.length;
    const [program = '', ...args] = this.#psql;
    const client = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    client.stdin.on('error', () => undefined);
    const writing = (async () => {
      const answers = createInterface(client.stdout)[Symbol.asyncIterator]();
      for (;;) {
        const order = { id: (this.#lastId += 1), beforeMs: Date.now(), afterMs: Infinity };
        this.orders.push(order);
        client.stdin.write(`insert into orders values (${order.id}) returning id;\n`);
        if ((await answers.next()).done) return;
        order.afterMs = Date.now();
        await sleep(50);
      }
    })();
    try {
      await work();
    } finally {
      client.kill();
      await writing;
    }
    return this.orders.slice(count).filter(({ afterMs }) => afterMs < Infinity);
  }

  /** Expects every order that was acknowledged before `atMs`, and none that was sent after it. */
  async expectOrdersUpTo(atMs: number): Promise<void> {
    const stored = new Set(await this.storedIds());
    const idsOf = (test: (order: Order) => boolean) =>
      new Set(this.orders.filter(test).map(({ id }) => id));
    const missing = idsOf(({ afterMs }) => afterMs < atMs).difference(stored);
    const extra = stored.difference(idsOf(({ beforeMs }) => beforeMs <= atMs));
    expect(
      { missing: [...missing], extra: [...extra] },
      `${this.name} at ${new Date(atMs).toISOString()}`,
    ).toEqual({ missing: [], extra: [] });
  }

  /** Forgets the orders that a restore has removed on purpose. */
  async forgetRemoved(): Promise<void> {
    const stored = new Set(await this.storedIds());
    this.orders = this.orders.filter(({ id }) => stored.has(id));
  }

  get #psql(): readonly string[] {
    const { bed } = this.#cluster;
    const address = `host=${bed.host(1).address} port=${5400 + this.#server.version}`;
    const login = `${address} user=shop password=sesame connect_timeout=10`;
    return [...bed.outside, 'psql', '-XAtq', '-v', 'ON_ERROR_STOP=1', '-d', login];
  }
}

/** Runs a step for all shops at once, and fails only when all have ended. */
export async function inEach(
  shops: readonly Shop[],
  step: (shop: Shop) => Promise<unknown>,
): Promise<void> {
  const results = await Promise.allSettled(shops.map(step));
  const errors = results.flatMap((one) => (one.status === 'rejected' ? [one.reason] : []));
  if (errors.length > 0) throw new AggregateError(errors, errors.join('\n'));
}
