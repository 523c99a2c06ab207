// The record of what was shipped into a writable copy. It lies in the volume, so that moves and
// backups carry it along. A container can therefore forge it, which may affect only that volume.
import { readFile, stat } from 'node:fs/promises';
import { member, textOf } from '../../../../common/platform/engine/parse.ts';
import { hostFiles } from '../../../../common/platform/host-files.ts';
import { tryParseJson } from '../../../../common/pure/text/json.ts';
import { replaceFile } from '../../../../common/run/replace-file.ts';
import { hold, pathIn } from './beneath.ts';
import { settle } from './settle.ts';

export const recordName = '.shoal-files.json';
const maxRecordBytes = 64 * 1024 * 1024;

export interface ShippedRecord {
  /** The version that the copy has in full. Empty during an update and after a conflict. */
  readonly version: string;
  /** The tree is one file. */
  readonly isFile: boolean;
  /** Whether a container had changed a shipped file by then. Unknown during an update, and before 0.4.0. */
  readonly isEdited?: boolean | undefined;
  /** The signatures that each path was shipped with. A path has several during an update. */
  readonly shipped: ReadonlyMap<string, readonly string[]>;
  /** The container's version of a path that was last moved aside: its id, the deploy's id, and then the signatures of what it had replaced. */
  readonly kept: ReadonlyMap<string, readonly string[]>;
}

/** A missing or damaged record is an empty one: every file then counts as a container's. */
export async function readShipped(root: string): Promise<ShippedRecord> {
  await using file = await hold(`${root}/${recordName}`);
  const status = await file?.stat();
  const isReadable = file !== undefined && status?.isFile() && status.size <= maxRecordBytes;
  const json = isReadable ? tryParseJson(await readFile(pathIn(file), 'utf8')) : undefined;
  const isEdited = member(json, 'isEdited');
  return {
    isEdited: typeof isEdited === 'boolean' ? isEdited : undefined,
    version: textOf(json, 'version'),
    isFile: member(json, 'isFile') === true,
    shipped: rowsIn(member(json, 'shipped')),
    kept: rowsIn(member(json, 'kept')),
  };
}

/** Replaces the record atomically and durably. `scratch` is a path beside the volume. */
export async function writeShipped(
  root: string,
  scratch: string,
  record: ShippedRecord,
): Promise<void> {
  const json = { ...record, shipped: [...record.shipped], kept: [...record.kept] };
  const data = Buffer.from(JSON.stringify(json));
  // A container's root may read and `chown -R` it, also under `userns-remap`.
  const { uid, gid } = await stat(root);
  const target = { path: `${root}/${recordName}`, temporary: scratch };
  await replaceFile(hostFiles, target, async (file) => {
    await file.writeFile(data);
    await settle(file, { uid, gid, mode: 0o600 });
  });
}

function rowsIn(json: unknown): ReadonlyMap<string, readonly string[]> {
  return new Map(Array.isArray(json) ? json.filter(isRow) : []);
}

function isRow(row: unknown): row is [string, string[]] {
  if (!Array.isArray(row)) return false;
  const [path, signatures] = row as unknown[];
  return (
    typeof path === 'string' &&
    (path === '' || !/(?:^|\/)\.{0,2}(?:\/|$)|\0/.test(path)) &&
    Array.isArray(signatures) &&
    signatures.every((one) => typeof one === 'string')
  );
}
