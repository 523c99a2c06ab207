import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { startProgram } from '../../../common/platform/programs.ts';
import type { TreeSurvey } from '../shadow-port.ts';

interface SurveyOptions {
  readonly sinceMs: number;
  /** The walk ends soon after this many entries. */
  readonly entriesMax?: number;
  readonly visit?: (bytes: number, changedMs: number, isLinked: boolean) => void;
}

/** Uses `find`, which is many times faster than `measureTree` and follows no link below `root`. */
export async function surveyTree(
  root: string,
  { sinceMs, entriesMax = Infinity, visit }: SurveyOptions,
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
    visit?.(bytes, Number(ctime) * 1000, shares > 1);
    if (survey.entries > entriesMax) find.kill();
  });
  await once(find, 'close').finally(() => signal.throwIfAborted());
  return survey;
}
