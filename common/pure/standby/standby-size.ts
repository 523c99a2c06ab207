import { humanBytes, parseByteSize } from '../text/byte-size.ts';

const mebibyte = 2 ** 20;
const bytesMin = 64 * mebibyte;
const bytesMax = 2 ** 40;

export const standbySizeRange = 'from 64M to 1T';
/** Completes "must be". */
export const standbySizeRule: string = `a size ${standbySizeRange} with its unit, such as 20G`;

/** Reads the size of a volume with a standby. Returns undefined unless it follows `standbySizeRule`. */
export function parseStandbySize(text: string): number | undefined {
  return standbyBytes(parseByteSize(text.trim()) ?? 0);
}

/** Rounds up to whole mebibytes. Returns undefined for a size that is out of range. */
export function standbyBytes(bytes: number): number | undefined {
  return bytes >= bytesMin && bytes <= bytesMax
    ? Math.ceil(bytes / mebibyte) * mebibyte
    : undefined;
}

/** Says why data does not fit a size, of which the file system's journal and tables take a part. */
export function whyTooSmall(sizeBytes: number, dataBytes: number): string | undefined {
  const needed = Math.ceil((dataBytes * 1.15) / mebibyte) + 16;
  if (needed * mebibyte <= sizeBytes) return undefined;
  const least = needed > 1024 ? `${Math.ceil(needed / 1024)}G` : `${needed}M`;
  return `its ${humanBytes(dataBytes)} of data and a file system do not fit into ${humanBytes(sizeBytes)}: give it at least ${least}`;
}
