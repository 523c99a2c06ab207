import { type ApiRole, hasRole } from '../../../common/pure/access/api-roles.ts';
import { ShoalError } from '../../../common/pure/errors.ts';

export interface Caller {
  readonly role: ApiRole;
}

/**
 * @param action what the caller tries, as the subject of a sentence: `changing a node's role`.
 * @throws ShoalError `permissionDenied` unless the caller has the role `needed` or a higher one.
 */
export function requireRole(caller: Caller, needed: ApiRole, action: string): void {
  if (!hasRole(caller.role, needed))
    throw new ShoalError('permissionDenied', roleRefusal(caller, needed, action));
}

export function roleRefusal({ role }: Caller, needed: ApiRole, action: string): string {
  return `${action} needs the ${needed} role, and this token has the ${role} role`;
}
