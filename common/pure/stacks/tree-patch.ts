// A patch builds a file tree's archive from another one, its base. It is a line with the format's name and the
// base's hash, a line of JSON with ranges `[offset, length]` of the base, and the bytes of the ranges with offset -1.
import { concatBytes } from '../text/bytes.ts';
import { ShoalError } from '../errors.ts';
import { maxTreeBytes } from './file-tree.ts';
import { tryParseJson } from '../text/json.ts';
import { readUtf8 } from '../text/utf8.ts';

const format = 'shoal-patch 1 ';
const headBytes = format.length + 65;
const minChunkBytes = 16 * 1024;
/** A smaller archive is sent whole. */
export const minPatchedBytes: number = 4 * minChunkBytes;

type Range = [offset: number, length: number];

/** Content-defined chunking with a rolling hash: chunks have about 32 KiB, and an edit changes only those around it. */
export function* chunksOf(archive: Uint8Array): Generator<Uint8Array> {
  for (let start = 0, end = 0; start < archive.length; start = end) {
    const limit = Math.min(archive.length, start + 8 * minChunkBytes);
    let rolling = 0;
    for (end = start + minChunkBytes; end < limit; end += 1) {
      rolling = ((rolling << 1) + Math.imul(archive[end] ?? 0, 0x9e3779b1)) | 0;
      if (rolling >>> 18 === 1) break;
    }
    yield archive.subarray(start, end);
  }
}

/** A short digest is enough, because the receiver verifies the hash of the whole archive. */
export function chunkId({ length }: Uint8Array, sha256: string): string {
  return `${length}:${sha256.slice(0, 16)}`;
}

/** Returns the parts of a patch. `own` and `known` are the chunk ids of the archive and of the base. */
export function encodePatch(
  archive: Uint8Array,
  own: readonly string[],
  known: readonly string[],
  base: string = '0'.repeat(64),
): Uint8Array[] {
  const offsets = new Map(placed(known));
  const ranges = new Array<Range>();
  const added = new Array<Uint8Array>();
  for (const [id, [start, length]] of placed(own)) {
    const offset = offsets.get(id)?.[0] ?? -1;
    const last = ranges.at(-1);
    if (offset < 0) added.push(archive.subarray(start, start + length));
    if (last && offset === (last[0] < 0 ? -1 : last[0] + last[1])) last[1] += length;
    else ranges.push([offset, length]);
  }
  return [new TextEncoder().encode(`${format}${base}\n${JSON.stringify(ranges)}\n`), ...added];
}

/** The hash of a patch's base. Undefined for anything else, such as an archive. */
export function baseOfPatch(bytes: Uint8Array): string | undefined {
  const head = String.fromCodePoint(...bytes.subarray(0, headBytes));
  return new RegExp(`^${format}([\\da-f]{64})\n`).exec(head)?.[1];
}

/** Applies an untrusted patch. Base and result are in parts, so that a chain of small patches copies nothing. */
export function applyPatch(base: readonly Uint8Array[], patch: Uint8Array): Uint8Array[] {
  let added = patch.indexOf(10, headBytes) + 1;
  const ranges =
    added > 0 && added < 1e6 && tryParseJson(readUtf8(patch.subarray(headBytes, added)) ?? '');
  const isValid = Array.isArray(ranges) && ranges.every(isRange);
  if (!isValid || ranges.reduce((sum, [, length]) => sum + length, 0) > maxTreeBytes)
    throw new ShoalError('invalidArgument', 'the patch of the file tree is damaged');
  const parts = base.length * ranges.length > 100_000 ? [concatBytes(base)] : base;
  return ranges.flatMap(([offset, length]) => {
    if (offset < 0) return [patch.subarray(added, (added += length))];
    let end = 0;
    return parts.flatMap((part) => {
      const from = offset - end;
      end += part.length;
      return offset < end && from + length > 0
        ? [part.subarray(Math.max(0, from), from + length)]
        : [];
    });
  });
}

function placed(ids: readonly string[]): [string, Range][] {
  let end = 0;
  return ids.map((id) => {
    const length = Number.parseInt(id, 10);
    return [id, [(end += length) - length, length]];
  });
}

function isRange(row: unknown): row is Range {
  return Array.isArray(row) && row.every((one) => Number.isSafeInteger(one)) && row[1] > 0;
}
