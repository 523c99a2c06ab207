// A file or directory of a project as one archive, which the cluster names by its SHA-256. The
// archive is a line with the format's name, a line of JSON that lists the entries, and the contents
// of the files in that order. It has no times, so equal trees have equal names.
import { concatBytes } from '../text/bytes.ts';
import { ShoalError } from '../errors.ts';
import { tryParseJson } from '../text/json.ts';
import { readUtf8 } from '../text/utf8.ts';

export const maxTreeBytes: number = 256 * 1024 * 1024;
export const maxTreeEntries = 50_000;
/** The setuid and setgid bits of a mode. */
export const setIdBits = 0o6000;

export interface TreeEntry {
  /** Relative to the root, with slashes. The root comes first and has the empty path. */
  readonly path: string;
  readonly kind: 'file' | 'directory' | 'link';
  /** The permission bits. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** A file's content, or a link's target. */
  readonly data: Uint8Array;
}

const formatLine = 'shoal-tree 1';
const newline = 10;

/** Every directory must precede its entries. */
export function encodeTree(entries: readonly TreeEntry[]): Uint8Array {
  const rows = entries.map((one) => [
    one.path,
    one.kind,
    one.mode,
    one.uid,
    one.gid,
    one.data.length,
  ]);
  const head = new TextEncoder().encode(`${formatLine}\n${JSON.stringify(rows)}\n`);
  return concatBytes([head, ...entries.map(({ data }) => data)]);
}

/**
 * Reads an untrusted archive. Every path is distinct and lies in a directory of the archive, so
 * writing the entries in order into an empty directory follows no link.
 *
 * @throws ShoalError `invalidArgument`
 */
export function decodeTree(archive: Uint8Array): TreeEntry[] {
  const start = formatLine.length + 1;
  const end = archive.indexOf(newline, start);
  if (end < 0 || readUtf8(archive.subarray(0, start)) !== `${formatLine}\n`)
    throw damaged('its format is unknown');
  const kinds = new Map<string, string>();
  let offset = end + 1;
  const entries = parseRows(readUtf8(archive.subarray(start, end))).map((row): TreeEntry => {
    if (!isRow(row)) throw damaged('an entry is malformed');
    const [path, kind, mode, uid, gid, size] = row;
    const parent = path.slice(0, Math.max(0, path.lastIndexOf('/')));
    const isPlaced =
      kinds.size === 0
        ? path === '' && kind !== 'link'
        : !kinds.has(path) &&
          kinds.get(parent) === 'directory' &&
          !/(?:^|\/)\.{0,2}(?:\/|$)|\0/.test(path);
    if (!isPlaced) throw damaged(`the path ${JSON.stringify(path.slice(0, 100))} is not allowed`);
    kinds.set(path, kind);
    offset += size;
    const data = archive.subarray(offset - size, offset);
    if (kind === 'link' && (size === 0 || data.includes(0)))
      throw damaged('a link has no valid target');
    return { path, kind, mode, uid, gid, data };
  });
  if (offset !== archive.length) throw damaged('its length is wrong');
  return entries;
}

function parseRows(text = ''): readonly unknown[] {
  const rows = tryParseJson(text);
  if (rows === undefined) throw damaged('its list of entries is not JSON');
  if (Array.isArray(rows) && rows.length > 0 && rows.length <= maxTreeEntries) return rows;
  throw damaged(`it must have 1 to ${maxTreeEntries} entries`);
}

function isRow(row: unknown): row is [string, TreeEntry['kind'], number, number, number, number] {
  if (!Array.isArray(row) || row.length !== 6) return false;
  const [path, kind, mode, ...numbers] = row as unknown[];
  const isBelow = (value: unknown, end: number): boolean =>
    typeof value === 'number' && Number.isInteger(value) && value >= 0 && value < end;
  return (
    typeof path === 'string' &&
    path.isWellFormed() &&
    (kind === 'file' || kind === 'directory' || kind === 'link') &&
    isBelow(mode, 0o10000) &&
    numbers.every((value) => isBelow(value, 2 ** 32 - 1))
  );
}

function damaged(why: string): ShoalError {
  return new ShoalError('invalidArgument', `the file tree is damaged: ${why}`);
}
