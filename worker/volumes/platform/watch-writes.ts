import { readFile } from 'node:fs/promises';
import type { Wrote } from '../local-copies.ts';

/** Reports each second what a process and its descendants have written to disks, for programs that print no progress. */
export function watchWrites(pid: number | undefined, wrote?: Wrote): Disposable {
  let reported = 0;
  const report = (bytes: number): void => {
    if (bytes > reported) wrote?.(bytes - reported);
    reported = Math.max(reported, bytes);
  };
  return setInterval(() => void writtenBy(String(pid)).then(report), 1000);
}

/** The kernel adds the counters of a child that has ended to its parent's. */
async function writtenBy(pid: string): Promise<number> {
  const read = (file: string): Promise<string> =>
    readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '');
  let bytes = Number(/^write_bytes: (\d+)/m.exec(await read('io'))?.[1] ?? 0);
  for (const child of (await read(`task/${pid}/children`)).match(/\d+/g) ?? [])
    bytes += await writtenBy(child);
  return bytes;
}
