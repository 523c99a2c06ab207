import { hash } from 'node:crypto';
import { opendir, readFile, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { formatOwnership, type Ownership } from '../../../../common/pure/volumes/mount-owners.ts';
import { unless } from '../file-errors.ts';
import { openBeneath, pathIn } from './beneath.ts';
import { settle } from './settle.ts';

/**
 * Gives an empty directory of a volume its ownership, in the host's ids. A record beside the volume
 * keeps a later task from undoing a container's `chown`. A move drops the record, so without one
 * only a directory that is still as `created` changes.
 */
export async function ownIfEmpty(
  root: string,
  path: string,
  wanted: Ownership,
  created: Ownership,
): Promise<void> {
  const record = `${dirname(root)}/shoal-owner-${hash('sha256', path).slice(0, 16)}`;
  const applied = await unless(['ENOENT'], readFile(record, 'utf8'));
  await using directory = await openBeneath(root, path.split('/').filter(Boolean));
  if (directory === undefined) return;
  const isNew = formatOwnership(await directory.stat()) === formatOwnership(created);
  const isChanged = applied !== formatOwnership(wanted);
  await using entries = await opendir(pathIn(directory));
  if ((isNew || (isChanged && applied !== undefined)) && (await entries.read()) === null)
    await settle(directory, wanted);
  if (isChanged) await writeFile(record, formatOwnership(wanted));
}
