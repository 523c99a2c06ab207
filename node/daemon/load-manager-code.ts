import { ShoalError } from '../../common/pure/errors.ts';
import type * as managerCode from './manager-code.ts';

export type ManagerCode = typeof managerCode;

/**
 * Loads the manager's code. In a package, the file's name holds a hash of the daemon's code, so a
 * running daemon never loads the manager of another version.
 * @throws ShoalError `failedPrecondition` if the file is gone
 */
export async function loadManagerCode(): Promise<ManagerCode> {
  try {
    return await import('./manager-code.ts');
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
    throw new ShoalError(
      'failedPrecondition',
      'Shoal was upgraded or removed while this daemon was running: restart the daemon',
      { cause },
    );
  }
}
