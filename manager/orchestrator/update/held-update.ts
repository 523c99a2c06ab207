import { UpdateState, type ServiceLifecycle } from '../../../proto/gen/objects.ts';
import type { Hold } from '../../specs/services/dependencies.ts';
import { isHeldMessage } from '../../../common/pure/cluster/older-texts.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';

/**
 * Returns `status` with a message that says what the update waits for, or with the usual message
 * once `hold` has ended. Returns `status` itself if its message is already right.
 */
export function withHold(status: ServiceLifecycle, hold: Hold | undefined): ServiceLifecycle {
  if (hold === undefined && heldMessage(status) === undefined) return status;
  const word = status.updateState === UpdateState.updating ? 'update' : 'rollback';
  const message = hold === undefined ? reasonAs('started', word, '') : `${word} ${hold.reason}`;
  return message === status.message ? status : { ...status, message, isHeld: hold !== undefined };
}

/** The message of an update that waits for a dependency or an allocation; undefined for any other status. */
export function heldMessage(status: ServiceLifecycle | undefined): string | undefined {
  return status !== undefined && (status.isHeld || isHeldMessage(status.message))
    ? status.message
    : undefined;
}
