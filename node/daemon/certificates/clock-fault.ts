import { certificateBackdateMs } from '../../../common/pure/cluster/certificate-policy.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';

const advice = 'set the clocks of both hosts, for example with NTP';
/**
 * The latest time that RFC 3339 can express. It bounds the time that a manager reports, which is
 * not authenticated.
 */
const latestMs = 253_402_300_799_000;

/** Returns an error if this node's clock and a manager's differ by more than certificates allow. */
export function clockFault({
  ownMs,
  managerMs,
}: {
  ownMs: number;
  managerMs: number;
}): ShoalError | undefined {
  if (Math.abs(ownMs - managerMs) <= certificateBackdateMs) return undefined;
  return fault(
    `the clock of this node says ${timeText(ownMs)} and the manager's says ${timeText(managerMs)}: ${advice}`,
  );
}

export function isClockFault(error: unknown): boolean {
  return isShoalError(error) && error.fields['reason'] === 'clock';
}

/** Formats a time to whole seconds, for messages. */
export function timeText(wallMs: number): string {
  return formatRfc3339(Math.floor(Math.min(wallMs, latestMs) / 1000) * 1000);
}

function fault(message: string): ShoalError {
  return new ShoalError('unavailable', message, { fields: { reason: 'clock' } });
}
