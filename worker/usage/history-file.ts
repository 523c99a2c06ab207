import { crc32 } from 'node:zlib';

import type { Disk } from '../../common/ports/disk.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { replaceFile } from '../../common/run/replace-file.ts';
import {
  decodeSavedHistory,
  encodeSavedHistory,
  newSavedHistory,
  newSavedSeries,
} from '../../proto/gen/usage.ts';
import { type Series, seriesLength, SeriesTable } from './series-table.ts';

const checksumBytes = 4;

/** A table, and how far its time was ahead of the wall clock when it was saved. */
export interface StoredHistory {
  readonly table: SeriesTable;
  readonly aheadMs: number;
}

/** Replaces the file with a CRC-32 and a `SavedHistory`. It does not sync: a power cut may cost the history. */
export async function saveHistory(
  disk: Disk,
  path: string,
  { table, aheadMs }: StoredHistory,
): Promise<void> {
  const series = [...table.series].map(([key, { values, writtenAtMs }]) =>
    newSavedSeries({ key, writtenAtMs, values: new Uint8Array(values.buffer) }),
  );
  const body = encodeSavedHistory(newSavedHistory({ timeMs: table.timeMs, aheadMs, series }));
  const checksum = new Uint8Array(checksumBytes);
  new DataView(checksum.buffer).setUint32(0, crc32(body));
  await replaceFile(disk, { path, temporary: `${path}.tmp`, isDurable: false }, async (file) => {
    await file.write(0, checksum);
    await file.write(checksumBytes, body);
  });
}

/** @throws ShoalError `notFound`, `corrupt` or `storageFailed` */
export async function loadHistory(disk: Disk, path: string): Promise<StoredHistory> {
  const bytes = await disk.readFile(path);
  const body = bytes.subarray(checksumBytes);
  if (
    body.length === 0 ||
    new DataView(bytes.buffer, bytes.byteOffset).getUint32(0) !== crc32(body)
  )
    throw new ShoalError('corrupt', 'the checksum of the history file does not match');
  const { timeMs, aheadMs, series } = decodeSavedHistory(body);
  // The recorder counts steps on this time axis, which would never end with such a time.
  if (![timeMs, aheadMs].every((time) => Number.isSafeInteger(Math.round(time))))
    throw new ShoalError('corrupt', 'the history file has an impossible time');
  const loaded = new Map<string, Series>();
  for (const { key, writtenAtMs, values } of series)
    if (values.length === seriesLength * Float32Array.BYTES_PER_ELEMENT)
      loaded.set(key, { writtenAtMs, values: new Float32Array(new Uint8Array(values).buffer) });
  return { table: new SeriesTable(timeMs, loaded), aheadMs };
}
