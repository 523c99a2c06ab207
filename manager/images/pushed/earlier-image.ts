import type { RequestContext } from '../../../common/ports/api-call.ts';
import { repositoryOf } from '../../../common/pure/images/image-reference.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { StoreView } from '../../store/view.ts';
import { holdersOf } from './pushed-image.ts';

export interface EarlierImage {
  /** `name:tag@id` */
  readonly Earlier?: string;
  /** True if it is only the image of another stack's service with the same name, as for a new preview. */
  readonly IsGuess?: boolean;
}

/** The pushed image that probably has most of a new image's files. For a stack token, it is one of its own stacks. */
export function earlierImage(
  view: StoreView,
  scope: RequestContext['scope'],
  pushed: { readonly stack: string; readonly tag: string },
): EarlierImage {
  const ranked = view
    .rows(Table.pushedImages)
    .flatMap(({ spec: { tag, versions } }) => versions.map((version) => ({ ...version, tag })))
    .filter(({ stack }) => scope === undefined || (stack !== '' && isInScope(scope, stack)))
    .map((one) => ({ ...one, distance: distanceOf(one, pushed) }))
    .filter(({ distance }) => distance >= 0)
    .toSorted((a, b) => a.distance - b.distance || b.pushedAtMs - a.pushedAtMs);
  const found = ranked.find(({ imageId }) => holdersOf(view, imageId).some(({ down }) => !down));
  return found ? { Earlier: `${found.tag}@${found.imageId}`, IsGuess: found.distance === 3 } : {};
}

type Named = Readonly<Record<'stack' | 'tag', string>>;

/** Negative for an unrelated image. A pipeline may give each build its own tag, so the repository counts too. */
function distanceOf(left: Named, right: Named): number {
  const isSameName = repositoryOf(left.tag) === repositoryOf(right.tag);
  const isSameStack = left.stack === right.stack;
  const serviceOf = ({ stack, tag }: Named): string => repositoryOf(tag).replace(`${stack}-`, '');
  return [
    isSameStack && left.tag === right.tag,
    isSameStack && isSameName,
    isSameName,
    serviceOf(left) === serviceOf(right),
  ].indexOf(true);
}
