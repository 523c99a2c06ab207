import type { Topology } from '../../proto/gen/dispatcher.ts';
import type { StandbyReport } from '../../proto/gen/objects.ts';

/**
 * The report without what would split the managers' checksums below cluster level 5, which `storesListeners` shows. The checksum covers the
 * encoded report, and 0.4.0 encodes `kernelWithoutDrbd`, which it does not know, after `idMapping` instead of before it.
 */
export function standbyReportFor(
  topology: Pick<Topology, 'storesListeners'> | undefined,
  report: StandbyReport | undefined,
): StandbyReport | undefined {
  if (!report?.idMapping || topology?.storesListeners === true) return report;
  return { ...report, kernelWithoutDrbd: '' };
}
