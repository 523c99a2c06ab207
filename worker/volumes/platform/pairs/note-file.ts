import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { member, textMapOf, textOf } from '../../../../common/platform/engine/parse.ts';
import { hostFiles } from '../../../../common/platform/host-files.ts';
import type { StringMap } from '../../../../common/ports/engine-api.ts';
import { tryParseJson } from '../../../../common/pure/text/json.ts';
import { replaceFile } from '../../../../common/run/replace-file.ts';
import { unless } from '../file-errors.ts';

/** Says which volume a `_data` directory outside the engine's care belongs to. It lies beside that directory. */
export interface VolumeNote {
  readonly name: string;
  /** Empty for a kept directory. */
  readonly pairId: string;
  /** Undefined until the first task of a new volume supplies them. */
  readonly labels: StringMap | undefined;
}

export async function readNote(directory: string): Promise<VolumeNote | undefined> {
  const text = await unless(['ENOENT', 'ENOTDIR'], readFile(noteBeside(directory), 'utf8'));
  const json = tryParseJson(text ?? '');
  const name = textOf(json, 'name');
  const labels = member(json, 'labels') === undefined ? undefined : textMapOf(json, 'labels');
  return name === '' ? undefined : { name, pairId: textOf(json, 'pairId'), labels };
}

export async function writeNote(directory: string, note: VolumeNote): Promise<void> {
  const text = `${JSON.stringify(note)}\n`;
  await replaceFile(hostFiles, { path: noteBeside(directory) }, (file) => file.writeFile(text));
}

function noteBeside(directory: string): string {
  return join(dirname(directory), 'shoal-volume.json');
}
