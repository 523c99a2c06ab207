import { expect, vi } from 'vitest';

import { patience } from '../lib/project-cluster.ts';
import type { Ledger } from '../project-data/ledger.ts';

/**
 * Runs `backUp` while the ledgers write, with some writes before and after it. Each ledger then expects the writes that were acknowledged before
 * `backUp` began.
 */
export async function backUpUnderWrites(
  ledgers: readonly Ledger[],
  backUp: () => Promise<unknown>,
): Promise<void> {
  await Promise.all(ledgers.map((ledger) => ledger.expectIntact()));
  const stop = new AbortController();
  const writing = ledgers.map((ledger) => ledger.writeUntil(stop.signal, 100));
  let counts: readonly number[];
  try {
    await untilWritten(ledgers, 10);
    counts = ledgers.map(({ count }) => count);
    await backUp();
    await untilWritten(ledgers, 3);
  } finally {
    stop.abort();
    await Promise.all(writing);
  }
  for (const [index, ledger] of ledgers.entries()) ledger.rewind(counts[index]);
}

async function untilWritten(ledgers: readonly Ledger[], writes: number): Promise<void> {
  await Promise.all(
    ledgers.map(async (ledger) => {
      const goal = ledger.count + writes;
      await vi.waitFor(() => expect(ledger.count).toBeGreaterThanOrEqual(goal), patience);
    }),
  );
}
