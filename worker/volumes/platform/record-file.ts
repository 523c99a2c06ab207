import { mkdir, readFile, unlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { member, numberOf, textOf } from '../../../common/platform/engine/parse.ts';
import { hostFiles, syncDirectory } from '../../../common/platform/host-files.ts';
import { tryParseJson } from '../../../common/pure/text/json.ts';
import type { StoredRecord } from '../../../proto/ports/volume-host.ts';
import { replaceFile } from '../../../common/run/replace-file.ts';
import { CopyState } from '../../../proto/gen/objects.ts';
import { unless } from './file-errors.ts';

/** The states as the file names them. These names are stored: never rename one. */
const states: ReadonlyMap<unknown, CopyState> = new Map([
  ['live', CopyState.copyLive],
  ['sealed', CopyState.copySealed],
  ['incoming', CopyState.copyIncoming],
]);

export interface RecordFile {
  /** The volume's name or the host path, so that a record that was copied along with a directory does not count. */
  readonly name: string;
  readonly record: StoredRecord;
}

/** Undefined if the file is missing, forbidden or holds no record. Nothing ever deletes a copy without a record unasked. */
export async function readRecordFile(path: string): Promise<RecordFile | undefined> {
  const text = await unless(['ENOENT', 'ENOTDIR', 'EACCES'], readFile(path, 'utf8'));
  const json = text === undefined ? undefined : tryParseJson(text.trim());
  const state = states.get(member(json, 'state'));
  const lineage = textOf(json, 'lineage');
  const generation = numberOf(json, 'generation');
  if (state === undefined || !Number.isSafeInteger(generation) || generation < 0) return undefined;
  const sealedFingerprint = textOf(json, 'sealedFingerprint');
  return { name: textOf(json, 'name'), record: { lineage, generation, state, sealedFingerprint } };
}

/** Replaces the file atomically and durably. */
export async function writeRecordFile(path: string, { name, record }: RecordFile): Promise<void> {
  const { lineage, generation, sealedFingerprint } = record;
  const state = [...states].find(([, value]) => value === record.state)?.[0];
  const text = JSON.stringify({ name, lineage, generation, state, sealedFingerprint });
  await replaceFile(hostFiles, { path }, (file) => file.writeFile(`${text}\n`));
  // The directory itself may be new.
  await syncDirectory(dirname(dirname(path)));
}

export async function makeRecordDirectory(path: string): Promise<void> {
  await unless(['EEXIST'], mkdir(dirname(path), { mode: 0o700 }));
}

export async function removeRecordFile(path: string): Promise<void> {
  const removal = unlink(path).then(() => syncDirectory(dirname(path)));
  await unless(['ENOENT'], removal);
}

export function recordBeside(directory: string): string {
  return join(dirname(directory), 'shoal.json');
}
