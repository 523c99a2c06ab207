import type { RequestContext } from '../../../common/ports/api-call.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { digestOf, canonicalTag } from '../../../common/pure/images/image-reference.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import { Table, type ImageVersion } from '../../../proto/gen/objects.ts';
import { checkStackName, servicesOfStack } from '../../stacks/rules/stack.ts';
import { takesOperatorImage } from '../../controlapi/services/image.ts';
import type { StoreView } from '../../store/view.ts';
import { usesForeign } from '../../access/stack-tokens/references.ts';
import { earlierImage } from './earlier-image.ts';

/**
 * The owner of a version that the caller pushes. `stack` is empty for an admin's `shoal push`.
 * What an operator pushes exists only in its stack, whether or not the token is limited to stacks.
 * @throws ShoalError `permissionDenied` unless the caller may move the tag in that stack
 */
export function pushedFor(
  view: StoreView,
  { role, scope }: RequestContext,
  { stack, tag }: { readonly stack: string; readonly tag: string },
): Pick<ImageVersion, 'stack' | 'isConfined'> {
  if (stack !== '') checkStackName(stack);
  if (scope === undefined && role !== 'operator') return { stack, isConfined: false };
  if (stack === '' || !isInScope(scope, stack))
    throw new ShoalError('permissionDenied', 'this token pushes images only for its own stacks');
  const privileged = servicesOfStack(view, stack).find(
    ({ current: { spec } }) =>
      canonicalTag(spec.task?.container?.image ?? '') === tag &&
      (!takesOperatorImage(view, spec) || (scope && usesForeign(view, scope, spec))),
  );
  if (privileged === undefined) return { stack, isConfined: true };
  throw new ShoalError(
    'permissionDenied',
    `pushing ${tag} needs the admin role, because ${privileged.current.spec.name} runs it with rights that this token lacks`,
  );
}

/** The newest images of a token's stacks that are searched for layers. */
const maxOwnImages = 32;

/** Whose layers an upload may leave out: anyone's, or those of the images `Own`. */
export type LayerRights =
  | { readonly IsAdmin: true }
  | { readonly Stack: string; readonly Own: readonly string[] };

export function layerRights(
  view: StoreView,
  context: RequestContext,
  pushed: { readonly stack: string; readonly tag: string },
): LayerRights {
  const { scope } = context;
  const { stack, isConfined } = pushedFor(view, context, pushed);
  if (!isConfined) return { IsAdmin: true };
  const own = view
    .rows(Table.pushedImages)
    .flatMap(({ spec }) => spec.versions.map((version, age) => ({ ...version, age })))
    .filter((one) => one.stack !== '' && isInScope(scope, one.stack))
    .toSorted((a, b) => Number(b.stack === stack) - Number(a.stack === stack) || a.age - b.age);
  const earlier = digestOf(earlierImage(view, scope, pushed).Earlier ?? '');
  const ids = new Set([earlier || [], own.map((one) => one.imageId)].flat());
  return { Stack: stack, Own: [...ids].slice(0, maxOwnImages) };
}
