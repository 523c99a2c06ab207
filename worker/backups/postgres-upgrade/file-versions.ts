import { lastingRefusal } from '../../../common/pure/errors.ts';
import { decodeUtf8 } from '../../../common/pure/text/utf8.ts';
import { whyUnreadable } from '../../../common/pure/volumes/database-versions.ts';
import type { VersionGuard } from '../../../proto/gen/backups.ts';
import type { DataDirectory, LogFiles } from '../rewind/port.ts';

export async function majorIn(files: LogFiles, { path }: DataDirectory): Promise<number> {
  return parseInt(decodeUtf8(await files.read(`${path}/PG_VERSION`, 0, 8)), 10);
}

/** Refuses the new content in `target` if it is a PostgreSQL that the volume's service cannot read. */
export async function requireVersion(
  files: LogFiles,
  target: string,
  guard: VersionGuard | undefined,
  signal: AbortSignal,
): Promise<void> {
  const directories = guard ? await files.dataDirectories(target, signal) : [];
  const found = await Promise.all(directories.map((data) => majorIn(files, data)));
  const refusal = whyUnreadable(found.filter(Boolean).map(String), guard);
  if (refusal) throw lastingRefusal(refusal);
}
