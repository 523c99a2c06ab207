/** The time limits of an automatic checkpoint. When one is up, the checkpoint fails. */
export type CheckpointLimits = Readonly<Record<'copyLimitMs' | 'pauseLimitMs', number>>;

export const checkpointSecondsMax = 3600;

/** Replaces a limit of 0 by its default. A release is risky if it runs a job, takes a one-way step, or stops a service first. */
export function checkpointLimits(
  given: CheckpointLimits | undefined,
  isRisky = false,
): CheckpointLimits {
  return {
    copyLimitMs: given?.copyLimitMs || (isRisky ? 180_000 : 30_000),
    pauseLimitMs: given?.pauseLimitMs || (isRisky ? 10_000 : 2000),
  };
}
