import type { ServiceRow, SpecRevisionRow } from '../../store/rows.ts';

/**
 * Returns the revision that a rollback restores. A revision that failed and was rolled back is not
 * eligible.
 */
export function previousRevision({ previous, lifecycle }: ServiceRow): SpecRevisionRow | undefined {
  const failedVersion = lifecycle?.failedVersion ?? 0;
  return previous?.version === failedVersion ? undefined : previous;
}
