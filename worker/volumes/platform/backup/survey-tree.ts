import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { startProgram } from '../../../../common/platform/programs.ts';
import type { TreeSurvey } from '../../backup/shadow-port.ts';

/** Uses `find`, which is many times faster than `measureTree` and follows no link below `root`. */
export async function surveyTree(
  root: string,
  sinceMs: number,
  signal: AbortSignal,
): Promise<TreeSurvey> {
  const args = ['-H', root, '-printf', String.raw`%y %b %n %C@\n`];
  const find = startProgram('find', args, { signal, stdio: ['ignore', 'pipe', 'ignore'] });
  const survey = { entries: 0, sizeBytes: 0, changedBytes: 0 };
  createInterface({ input: find.stdout }).on('line', (line) => {
    const [type, blocks, links, ctime] = line.split(' ');
    const shares = type === 'd' ? 1 : Math.max(1, Number(links));
    const bytes = Math.ceil((Number(blocks) * 512) / shares) || 0;
    survey.entries += 1;
    survey.sizeBytes += bytes;
    if (Number(ctime) * 1000 >= sinceMs) survey.changedBytes += bytes;
  });
  await once(find, 'close').finally(() => signal.throwIfAborted());
  return survey;
}
