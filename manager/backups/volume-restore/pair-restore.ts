import type { VolumeStandby } from '../../../proto/gen/objects.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { activeStandby } from '../../standby/rules/pairs.ts';

/** The pair into whose file system a restore or an import on that node writes. A recovery writes a plain volume. */
export function restoredPair(
  row: VolumeRow | undefined,
  nodeId: string,
): VolumeStandby | undefined {
  return row?.home.nodeId === nodeId ? activeStandby(row) : undefined;
}
