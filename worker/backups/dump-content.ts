import { refused } from '../../common/pure/errors.ts';
import type { Hold } from '../volumes/local-copies.ts';

/** The file in which a snapshot holds a command's output. */
export const dumpFileName = 'dump';

const emptyBytesMax = 64;
/** In hexadecimal: no output, and what gzip, bzip2, xz, zstd and lz4 write for no input. */
const emptyDumps = [
  /^$/,
  /^1f8b.*0{16}$/,
  /^425a683.177245385090/,
  /^fd377a585a00.{12}0000/,
  /^28b52ffd.{4}010000/,
  /^04224d18.{6}0{8}/,
];

/** Passes on a dump, and reports its progress. The command of an empty one has failed unnoticed, or has written to a file. */
export async function* refuseEmpty(
  dump: AsyncIterable<Uint8Array>,
  to: Pick<Hold, 'report'>,
): AsyncGenerator<Uint8Array> {
  let length = 0;
  let start = '';
  for await (const bytes of dump) {
    to.report({ doneBytes: (length += bytes.length) });
    if (length <= emptyBytesMax) start += bytes.toHex();
    yield bytes;
  }
  if (length <= emptyBytesMax && emptyDumps.some((empty) => empty.test(start)))
    throw refused(
      `the backup command wrote ${length === 0 ? 'nothing' : 'only an empty compressed stream'} to its output`,
    );
}
