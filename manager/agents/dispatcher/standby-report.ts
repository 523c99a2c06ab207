import type { StandbyReport } from '../../../proto/gen/objects.ts';

const textLengthMax = 400;
const keptMax = 100;

/** Prepares a node's report for the store. No pair is left out, because a missing one reads as a fault. */
export function storedStandby(report: StandbyReport | undefined): StandbyReport | undefined {
  if (report === undefined) return undefined;
  return {
    ...report,
    error: report.error.slice(0, textLengthMax),
    kernelWithoutDrbd: report.kernelWithoutDrbd.slice(0, textLengthMax),
    kept: report.kept.slice(0, keptMax),
    pairs: report.pairs.map((pair) => ({
      ...pair,
      error: pair.error.slice(0, textLengthMax),
      resyncPercent: Math.min(pair.resyncPercent, 100),
      usedPercent: Math.min(pair.usedPercent, 100),
    })),
  };
}
