import type { RequestContext } from '../../../common/ports/api-call.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { canonicalTag } from '../../../common/pure/image-reference.ts';
import { isInScope } from '../../../common/pure/stack-scope.ts';
import type { ImageVersion } from '../../../proto/gen/objects.ts';
import { checkStackName, servicesOfStack } from '../../releases/stack.ts';
import { isOpenToOperators } from '../../specs/privileged.ts';
import { hasFeature } from '../../store/levels.ts';
import type { StoreView } from '../../store/view.ts';
import { usesForeign } from '../limits/references.ts';

/**
 * The owner of a version that the caller pushes. `stack` is empty for an admin's `shoal push`.
 * @throws ShoalError `permissionDenied` unless the caller may move the tag in that stack
 */
export function pushedFor(
  view: StoreView,
  { scope }: RequestContext,
  { stack, tag }: { readonly stack: string; readonly tag: string },
): Pick<ImageVersion, 'stack' | 'isConfined'> {
  if (stack !== '') checkStackName(stack);
  if (scope === undefined)
    return { stack: hasFeature(view, 'stackTokens') ? stack : '', isConfined: false };
  if (!isInScope(scope, stack))
    throw new ShoalError('permissionDenied', 'this token pushes images only for its own stacks');
  const privileged = servicesOfStack(view, stack).find(
    ({ current: { spec } }) =>
      canonicalTag(spec.task?.container?.image ?? '') === tag &&
      (!isOpenToOperators(view, spec) || usesForeign(view, scope, spec)),
  );
  if (privileged === undefined) return { stack, isConfined: true };
  throw new ShoalError(
    'permissionDenied',
    `pushing ${tag} needs the admin role, because ${privileged.current.spec.name} runs it with rights that this token lacks`,
  );
}
