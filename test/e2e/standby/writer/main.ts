/**
 * Inserts rows into PostgreSQL at every `ADDRESS:PORT` among its arguments, until its input ends. It prints an `Acknowledgement` for each, as JSON.
 *
 * One connection to each target waits for as long as a write is held, and so sees a false acknowledgement at the end. Another one reconnects soon.
 */
import { setTimeout as sleep } from 'node:timers/promises';

import { Connection } from '../../volumes/client/connection.ts';

const periodMs = 400;
/** Above the ids of earlier runs. */
let lastId = Date.now();

async function write(target: string, limitMs: number): Promise<never> {
  const [address = '', port] = target.split(':');
  for (;;) {
    try {
      using connection = await Connection.open(address, Number(port), limitMs);
      for (;;) {
        const row = { id: (lastId += 1), target, sentMs: Date.now() };
        await connection.run(`insert into inserted values (${String(row.id)})`);
        process.stdout.write(`${JSON.stringify({ ...row, atMs: Date.now() })}\n`);
        await sleep(periodMs);
      }
    } catch {
      // A starting server forks for each attempt, which is costly under emulation.
      await sleep(2000);
    }
  }
}

for (const target of process.argv.slice(2))
  for (const limitMs of [20_000, 3_600_000]) void write(target, limitMs);
process.stdin.resume();
process.stdin.once('end', () => process.exit(0));
