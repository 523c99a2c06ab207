import { UpdateState, type ServiceLifecycle } from '../../../proto/gen/objects.ts';
import type { Hold } from '../../specs/dependencies.ts';
import { isHeldMessage } from '../../../common/pure/older-texts.ts';
import { reasonAs } from '../../../common/pure/reason-formats.ts';
import { hasFeature } from '../../store/levels.ts';
import type { StoreView } from '../../store/view.ts';

/**
 * Returns `status` with a message that says what the update waits for, or with the usual message
 * once `hold` has ended. Returns `status` itself if its message is already right.
 */
export function withHold(
  view: StoreView,
  status: ServiceLifecycle,
  hold: Hold | undefined,
): ServiceLifecycle {
  if (hold === undefined && heldMessage(status) === undefined) return status;
  const word = status.updateState === UpdateState.updating ? 'update' : 'rollback';
  const message = hold === undefined ? reasonAs('started', word, '') : `${word} ${hold.reason}`;
  const isHeld = hold !== undefined && hasFeature(view, 'statusCodes');
  return message === status.message ? status : { ...status, message, isHeld };
}

/** The message of an update that waits for a dependency or an allocation; undefined for any other status. */
export function heldMessage(status: ServiceLifecycle | undefined): string | undefined {
  return status !== undefined && (status.isHeld || isHeldMessage(status.message))
    ? status.message
    : undefined;
}
