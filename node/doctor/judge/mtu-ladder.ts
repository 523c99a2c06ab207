export const smallestBytes = 100;
/** Common MTUs. The measured path MTU is the largest of them that arrives. */
export const ladder: readonly number[] = [
  smallestBytes,
  576,
  1000,
  1200,
  1280,
  1300,
  1350,
  1380,
  1400,
  1420,
  1440,
  1450,
  1460,
  1480,
  1492,
  1500,
  4000,
  8000,
  8900,
  9000,
];

/** The largest size of the ladder that fits into `mtuBytes`. */
export function probedSizeUpTo(mtuBytes: number): number {
  return ladder.findLast((bytes) => bytes <= mtuBytes) ?? smallestBytes;
}
