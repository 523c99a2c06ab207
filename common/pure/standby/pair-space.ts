// The space that a restore or an import may take in the fixed-size file system of a volume with a standby.
import { humanBytes } from '../text/byte-size.ts';
import { ShoalError } from '../errors.ts';
import { shellQuote } from '../text/shell-quote.ts';

const gibibyte = 2 ** 30;
/** What stays free for the running service. */
const reserve = { share: 0.1, maxBytes: 2 * gibibyte };
/** The suggested size also covers the reserve and the file system's own structures. */
const growthFactor = 1.3;

export interface PairSpace {
  readonly sizeBytes: number;
  readonly freeBytes: number;
}

/**
 * @param neededBytes 0 if it is unknown how much more will be written
 * @throws ShoalError `diskFull` with the remedy
 */
export function requirePairSpace(
  name: string,
  { sizeBytes, freeBytes }: PairSpace,
  neededBytes: number,
): void {
  const spareBytes = Math.floor(freeBytes - Math.min(sizeBytes * reserve.share, reserve.maxBytes));
  if (neededBytes <= spareBytes) return;
  const grown = Math.ceil(((sizeBytes - freeBytes + neededBytes) * growthFactor) / gibibyte);
  const [lack, size] =
    neededBytes === 0
      ? [`the new content would fill volume ${name}`, 'SIZE']
      : [
          `the new content needs ${humanBytes(neededBytes)} beside the current one, and volume ${name} can spare ${humanBytes(Math.max(0, spareBytes))}`,
          `${grown}G`,
        ];
  throw new ShoalError(
    'diskFull',
    `${lack}: run "shoal volume standby grow ${shellQuote(name)} ${size}", or "shoal volume prune" if it keeps replaced content`,
  );
}
