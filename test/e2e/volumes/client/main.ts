/**
 * Uses PostgreSQL as an application with a connection pool does, until its input ends: `main.ts PORT ADDRESS...`.
 *
 * Through each address it inserts rows on one connection and keeps another one idle, so that both sides of a partition get writes.
 * It also tries a new connection to the first address ten times a second. It writes one `ClientEvent` per line, as JSON.
 */
import { setTimeout as sleep } from 'node:timers/promises';

import type { ClientEvent } from '../client.ts';
import { Connection } from './connection.ts';

const port = Number(process.argv[2]);
const addresses = process.argv.slice(3);
const periodMs = 100;
let lastId = 0;

function report(event: ClientEvent): void {
  process.stdout.write(`${JSON.stringify(event)}\n`);
}

/** Runs `use` on a connection to `address`, and reconnects whenever it ends or fails. */
async function stayConnected(
  address: string,
  use: (connection: Connection) => Promise<void>,
): Promise<never> {
  for (;;) {
    try {
      using connection = await Connection.open(address, port);
      await use(connection);
    } catch {
      // The server is unavailable. An insert that was not acknowledged may or may not exist.
    }
    await sleep(periodMs);
  }
}

async function insertRows(address: string, connection: Connection): Promise<never> {
  for (;;) {
    const id = (lastId += 1);
    await connection.run(`insert into inserted values (${String(id)})`);
    report({ kind: 'inserted', atMs: Date.now(), id, address });
    await sleep(periodMs);
  }
}

async function probe(address: string): Promise<void> {
  const atMs = Date.now();
  try {
    using _connection = await Connection.open(address, port);
    report({ kind: 'accepted', atMs });
  } catch {
    report({ kind: 'refused', atMs });
  }
}

for (const address of addresses) {
  void stayConnected(address, (connection) => insertRows(address, connection));
  void stayConnected(address, (connection) => connection.closed);
}
setInterval(() => void probe(addresses[0] ?? ''), periodMs);
process.stdin.resume();
process.stdin.once('end', () => process.exit(0));
