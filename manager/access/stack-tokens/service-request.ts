// Limits a stack token's `service create`, `update` and `rollback`.
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { StackScope } from '../../../common/pure/access/stack-scope.ts';
import { checkStackName, stackOf } from '../../stacks/rules/stack.ts';
import type { ServiceRequest } from '../../controlapi/services/admission.ts';
import { findService } from '../../controlapi/services/service.ts';
import { previousSpec } from '../../controlapi/services/update.ts';
import type { Nodes } from '../../stacks/plan/local-images.ts';
import { foreignNameMask } from '../scope/masks.ts';
import { refuseAll, requireStack } from '../scope/refusal.ts';
import { engineRefusals, specRefusals } from './spec.ts';

/**
 * Checks the request, runs `submit`, and hides foreign names in its warnings and errors.
 * @throws ShoalError `permissionDenied`
 */
export async function submitInScope(
  nodes: Nodes,
  scope: StackScope,
  request: ServiceRequest,
  submit: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const { view } = nodes;
  const spec =
    request.kind === 'rollback' ? previousSpec(findService(view, request.ref)) : request.spec;
  const stack = stackOf('ref' in request ? findService(view, request.ref).current.spec : spec);
  requireStack(scope, stack);
  checkStackName(stack);
  if (stackOf(spec) !== stack)
    throw new ShoalError(
      'permissionDenied',
      `a stack token cannot move a service out of the stack ${stack}`,
    );
  const limit = { view, scope, stack };
  refuseAll(scope, [...specRefusals(limit, spec), ...(await engineRefusals(limit, nodes, spec))]);
  const mask = foreignNameMask(limit);
  try {
    return (await submit()).map(mask);
  } catch (error) {
    if (!isShoalError(error)) throw error;
    const fields = Object.entries(error.fields).map(
      ([key, value]) => [key, typeof value === 'string' ? mask(value) : value] as const,
    );
    throw new ShoalError(error.code, mask(error.message), { fields: Object.fromEntries(fields) });
  }
}
