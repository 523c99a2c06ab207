// The images that a stack token may run: its stack's pushed ones, and what anybody can pull.
import {
  buildRepository,
  canonicalTag,
  digestOf,
  keeperRepository,
  repositoryOf,
} from '../../../common/pure/images/image-reference.ts';
import { hasCredentials, loginRegistryOf } from '../../../common/pure/images/registry-auth.ts';
import { isGranted } from '../../../common/pure/access/stack-scope.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { versionsWithId } from '../../backups/cluster/rules/contents.ts';
import { storedSpecs } from '../../stacks/plan/rules/owners.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { pushedVersion } from '../../controlapi/services/image.ts';
import type { RequestLimit } from './references.ts';
import type { Refusal } from '../scope/refusal.ts';

/** An engine takes these for an image's id, or for the start of one. */
const imageId = /^(?:sha256:[\da-f]*|[\da-f]+)$/;

export function imageRefusals(limit: RequestLimit, { task }: ServiceSpec): Refusal[] {
  const { view, scope } = limit;
  const { image = '', registryAuth = '' } = task?.container ?? {};
  const key = 'image';
  const repository = repositoryOf(image);
  if (isAllowed(limit, image)) return [];
  if (
    imageId.test(image) ||
    [keeperRepository, buildRepository, 'sha256', 'moby-dangling'].includes(repository)
  )
    return [{ key, text: `${image} names an image by its id: give a name and a tag` }];
  const isPushed = versionsWithId(view, digestOf(image)).length > 0 && !isKnown(limit, image);
  if (isPushed || pushedVersion(view, image) !== undefined) return [foreignImage(image)];
  const registry = loginRegistryOf(image);
  // Docker Hub's official images are public.
  const needsLogin =
    repository.includes('/') &&
    !hasCredentials(registryAuth) &&
    view.named(Table.registryLogins, registry).length > 0;
  if (!needsLogin || isGranted(scope, 'registry', registry)) return [];
  return [
    {
      key,
      text: `${repository} would be pulled with the cluster's login`,
      grant: `image:${repository}`,
    },
  ];
}

/** True if only a registry can show that the token may have the image. Without one, a node would run its engine's copy. */
export function needsRegistry(limit: RequestLimit, image: string): boolean {
  return !isAllowed(limit, image) && !isKnown(limit, image);
}

export function foreignImage(image: string): Refusal {
  const text = `the image ${image} is neither this stack's nor confirmed by a registry`;
  return { key: 'image', text, grant: `image:${repositoryOf(image)}` };
}

function isAllowed(limit: RequestLimit, image: string): boolean {
  return (
    limit.brings?.has(`image:${canonicalTag(image)}`) === true ||
    pushedVersion(limit.view, image, limit) !== undefined ||
    isGranted(limit.scope, 'image', repositoryOf(image))
  );
}

function isKnown({ view, stack }: RequestLimit, image: string): boolean {
  return storedSpecs(view).some(
    (spec) => stackOf(spec) === stack && spec.task?.container?.image === image,
  );
}
