import { createInterface } from 'node:readline';
import { startProgram } from '../../../common/platform/programs.ts';
import type { TreeDifference } from '../../../proto/gen/backups.ts';

/** Compares the contents of a live directory with a restored one. Undefined if `diff` could not compare them. */
export async function treeDifference(
  restored: string,
  live: string,
  signal: AbortSignal,
): Promise<TreeDifference | undefined> {
  const diff = startProgram('diff', ['-rq', '--no-dereference', '.', `${live}/`], {
    cwd: restored,
    env: { PATH: process.env['PATH'], LC_ALL: 'C' },
    stdio: ['ignore', 'pipe', 'ignore'],
    signal,
  });
  const counts = { changed: 0, added: 0, removed: 0 };
  createInterface({ input: diff.stdout }).on('line', (line) => {
    if (/^Only in ['"]?\./.test(line)) counts.removed += 1;
    else if (line.startsWith('Only in ')) counts.added += 1;
    // `diff` also reports two pipes or devices of the same kind.
    else if (!/ is a (.+) while file .* is a \1$/.test(line)) counts.changed += 1;
  });
  const code = await diff.ended;
  signal.throwIfAborted();
  // The code is 2 if a file has vanished meanwhile, which is usual for a volume in use.
  return code === 0 || code === 1 || Object.values(counts).some(Boolean) ? counts : undefined;
}
