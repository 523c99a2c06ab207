/** Simulates whole clusters from the seeds that once found a bug. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';

import { parseReplayLine } from './runner/replay.ts';
import { runWell } from './runner/seed-tests.ts';

/** The lines of `seeds.txt` that name a regression seed. */
function keptSeeds(): string[] {
  const text = readFileSync(join(import.meta.dirname, 'seeds.txt'), 'utf8');
  return text.split('\n').filter((line) => /^\d/.test(line));
}

test.each(keptSeeds())('seed %s, which once failed', { tags: ['long'] }, async (line) => {
  await runWell(parseReplayLine(line));
});
