import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { isInScope, type StackScope } from '../../../common/pure/access/stack-scope.ts';
import { Table, type ImageVersion, type PushedImageSpec } from '../../../proto/gen/objects.ts';
import type { ListedImage } from '../../../proto/http/images.ts';
import { imageUsers } from './rules/image-users.ts';
import { storedSpecs } from '../../stacks/plan/rules/owners.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { pushedVersion, versionsFor } from '../../controlapi/services/image.ts';
import { holdersOf } from './pushed-image.ts';

/** The versions that the caller may see, or with `stack` those that it may run there. */
export function listImages(
  view: StoreView,
  scope: StackScope | undefined,
  stack: string | undefined,
): readonly ListedImage[] {
  if (stack !== undefined && !isInScope(scope, stack)) return [];
  const users = imageUsers(view);
  const own =
    scope &&
    new Set(
      storedSpecs(view).flatMap((spec) => (isInScope(scope, stackOf(spec)) ? spec.name : [])),
    );
  const shown = ({ tag, versions }: PushedImageSpec): readonly ImageVersion[] =>
    stack === undefined
      ? versions.filter((one) => isInScope(scope, one.stack))
      : versionsFor(view, tag, { stack, scope });
  const isCurrent = (tag: string, one: ImageVersion): boolean =>
    versionsFor(view, tag, {
      stack: stack ?? (one.isConfined || scope ? one.stack : ''),
      scope,
    })[0] === one;
  return view
    .rows(Table.pushedImages)
    .toSorted((left, right) => (left.spec.tag < right.spec.tag ? -1 : 1))
    .flatMap(({ spec }) =>
      shown(spec).map((one) => ({
        Tag: spec.tag,
        ID: one.imageId,
        Current: isCurrent(spec.tag, one),
        ...(stack && {
          Own: pushedVersion(view, spec.tag, { stack, scope, isBuilt: true }) === one,
        }),
        ...(one.stack !== '' &&
          isInScope(scope, one.stack) && { Stack: one.stack, Confined: one.isConfined }),
        Platform: { OS: one.platform?.os, Architecture: one.platform?.architecture },
        Size: one.sizeBytes,
        PushedAt: formatRfc3339(one.pushedAtMs),
        Nodes: holdersOf(view, one.imageId).map(({ hostname, down }) => ({
          Hostname: hostname,
          Down: down,
        })),
        Services:
          users.get(`${spec.tag}@${one.imageId}`)?.filter((name) => own?.has(name) ?? true) ?? [],
      })),
    );
}
