// The ids by which `--at` names what Shoal has kept of a volume.
import { replacedAtMs } from './replaced-content.ts';

/** The number of the release whose checkpoint `id` names, as in `before-5`. */
export function checkpointNumber(id: string): number | undefined {
  return /^before-\d+$/.test(id) ? Number(id.slice('before-'.length)) : undefined;
}

/** True for the id of a checkpoint or of replaced content. A node keeps both, so they need no backup location. */
export function isLocalId(id: string): boolean {
  return (checkpointNumber(id) ?? replacedAtMs(id)) !== undefined;
}
