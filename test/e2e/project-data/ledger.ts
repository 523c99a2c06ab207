import { setTimeout as sleep } from 'node:timers/promises';
import { expect, vi } from 'vitest';

import { outputOf, runCommand } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';

/** Stores `id` durably, and returns all stored ids, one a line. @throws unless the database has acknowledged the write */
type Append = (id: number) => Promise<string>;

/** Writes numbers to one database, and remembers those that it acknowledged and those that an answer then lacked. */
export class Ledger {
  readonly #name: string;
  readonly #append: Append;
  readonly #acknowledged: number[] = [];
  readonly #missing = new Set<number>();
  #lastId = 0;

  constructor(name: string, append: Append) {
    this.#name = name;
    this.#append = append;
  }

  /** Keeps writing, whether or not the database answers. */
  async writeUntil(signal: AbortSignal, pauseMs = 1000): Promise<void> {
    while (!signal.aborted) {
      await this.#write().catch(() => undefined);
      await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
    }
  }

  /** How many writes the database has acknowledged. */
  get count(): number {
    return this.#acknowledged.length;
  }

  /** From now on expects only the first `count` acknowledged writes, as after a restore. */
  rewind(count: number): void {
    this.#acknowledged.length = count;
  }

  /** Waits until the database takes a write, and expects that it has never lacked an acknowledged one. */
  async expectIntact(): Promise<void> {
    await vi.waitFor(() => this.#write(), patience);
    expect([...this.#missing], `the writes that ${this.#name} lost`).toEqual([]);
  }

  async #write(): Promise<void> {
    this.#lastId += 1;
    const id = this.#lastId;
    const stored = new Set((await this.#append(id)).split('\n').map(Number));
    this.#acknowledged.push(id);
    for (const each of this.#acknowledged) if (!stored.has(each)) this.#missing.add(each);
  }
}

const statements = (id: number): string =>
  `insert into inserted values (${id}); select id from inserted`;

/** Runs a client outside the hosts. Successive ids use each host's address in turn. */
async function ask(
  cluster: Cluster,
  id: number,
  command: (address: string) => string[],
): Promise<string> {
  const { address } = cluster.bed.host((id % 3) + 1);
  return outputOf(await runCommand([...cluster.bed.outside, ...command(address)], {}, 5000));
}

export function postgresLedger(cluster: Cluster, port: number): Ledger {
  return new Ledger(`PostgreSQL on port ${port}`, (id) =>
    ask(cluster, id, (address) => [
      'psql',
      '-XAtqc',
      statements(id),
      `host=${address} port=${port} user=postgres`,
    ]),
  );
}

export function mariaLedger(cluster: Cluster): Ledger {
  const create = 'create table if not exists inserted (id bigint primary key)';
  return new Ledger('MariaDB', (id) =>
    ask(cluster, id, (address) => [
      'mariadb',
      '--no-defaults',
      `--host=${address}`,
      '-NBe',
      `${create}; ${statements(id)}`,
      'app',
    ]),
  );
}

export function redisLedger(cluster: Cluster): Ledger {
  const script = "redis.call('sadd', KEYS[1], ARGV[1]); return redis.call('smembers', KEYS[1])";
  return new Ledger('Redis', (id) =>
    ask(cluster, id, (address) => [
      'redis-cli',
      '-e',
      '-h',
      address,
      'eval',
      script,
      '1',
      'inserted',
      String(id),
    ]),
  );
}

/**
 * Publishes a persistent message, waits for its confirmation, and reads the durable queue without consuming it. The consumer is exclusive, so
 * that no earlier connection still holds messages.
 *
 * RabbitMQ 3.10 can acknowledge a new queue while Mnesia still buffers the commit record, and a kill then loses the queue with its confirmed
 * messages. The second declaration writes that record to disk.
 */
const rabbitClient = `
import pika, sys
with pika.BlockingConnection(pika.ConnectionParameters(sys.argv[1])) as connection:
    channel = connection.channel()
    channel.queue_declare('orders', durable=True)
    channel.queue_declare('flush', durable=True)
    channel.confirm_delivery()
    channel.basic_publish('', 'orders', sys.argv[2], pika.BasicProperties(delivery_mode=2), mandatory=True)
    for _, _, body in channel.consume('orders', exclusive=True):
        print(body.decode())
        if body.decode() == sys.argv[2]: break
`;

export function rabbitLedger(cluster: Cluster): Ledger {
  return new Ledger('RabbitMQ', (id) =>
    ask(cluster, id, (address) => ['/usr/bin/python3', '-c', rabbitClient, address, String(id)]),
  );
}

export function sqliteLedger(cluster: Cluster, service: string, file: string): Ledger {
  return new Ledger(`${file} of ${service}`, (id) =>
    cluster.exec(
      service,
      `sqlite3 ${file} 'create table if not exists inserted (id); ${statements(id)}'`,
    ),
  );
}
