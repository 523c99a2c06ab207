import { ShoalError } from '../../../common/pure/errors.ts';
import { isInScope, type StackScope } from '../../../common/pure/access/stack-scope.ts';
import type { Call, Route } from '../call.ts';
import type { Caller } from '../http.ts';
import { requireRole } from '../../../manager/access/roles/require-role.ts';
import { stackRules } from './stack-routes.ts';

/**
 * Checks the caller's role and its limit to stacks. The result does not depend on what the cluster has, so a refusal reveals nothing.
 * @throws ShoalError `permissionDenied`
 */
export function requireRoute(caller: Caller, route: Route, params: Call['params']): void {
  const key = `${route.method} ${route.path}`;
  const { scope } = caller;
  const rule = scope && stackRules[key];
  requireRole(caller, rule?.role ?? route.role, key);
  if (scope === undefined) return;
  if (rule === undefined) throw outOfScope(scope, `${key} needs a token for the whole cluster`);
  const { name = '' } = params;
  if (rule.limit === 'stack' && !isInScope(scope, name))
    throw outOfScope(scope, `it cannot use the stack ${JSON.stringify(name.slice(0, 128))}`);
}

function outOfScope({ stacks }: StackScope, consequence: string): ShoalError {
  const noun = stacks.length === 1 && !stacks[0]?.endsWith('*') ? 'stack' : 'stacks';
  return new ShoalError(
    'permissionDenied',
    `this token is limited to the ${noun} ${stacks.join(', ')}: ${consequence}`,
  );
}
