/** Simulates whole clusters from the seeds that once found a bug, and from a few fresh seeds. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';

import { parseReplay, parseReplayLine } from './runner/replay.ts';
import { runWell } from './runner/seed-tests.ts';

const freshSeeds = 2;

/** The lines of `seeds.txt` that name a regression seed. */
function keptSeeds(): string[] {
  const text = readFileSync(join(import.meta.dirname, 'seeds.txt'), 'utf8');
  return text.split('\n').filter((line) => /^\d/.test(line));
}

test.each(keptSeeds())('seed %s, which once failed', async (line) => {
  await runWell(parseReplayLine(line));
});

test(`${freshSeeds} fresh seeds`, { tags: ['long'] }, async () => {
  const first = Date.now() % 1_000_000_000;
  process.stdout.write(`fresh seeds: ${first} to ${first + freshSeeds - 1}\n`);
  for (let count = 0; count < freshSeeds; count += 1) await runWell(parseReplay(first + count, {}));
});
