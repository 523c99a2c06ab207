import {
  canonicalTag,
  digestOf,
  repositoryOf,
} from '../../../common/pure/images/image-reference.ts';
import { Table, type ImageVersion } from '../../../proto/gen/objects.ts';
import { newPlacement, newPlatform, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { tagKey } from '../../store/tables/pushed-images.ts';
import type { StoreView } from '../../store/view.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { isGranted, type StackScope } from '../../../common/pure/access/stack-scope.ts';
import { storedSpecs } from '../../stacks/plan/rules/owners.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import { servicesOfStack, stackOf } from '../../stacks/rules/stack.ts';
import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import { guardedShare } from '../../specs/services/operator-shares.ts';
import { borrowedVolume, volumesOf } from '../../specs/services/operator-volumes.ts';
import { previousRevision } from '../../specs/services/previous-revision.ts';
import { isOpenToOperators } from '../../specs/services/privileged.ts';

export function isPushed(spec: ServiceSpec): boolean {
  return spec.task?.container?.pushedImage === true;
}

/** The stack in which a tag is looked up, or an empty text, and the limit of the caller. */
export interface ImageUser {
  readonly stack: string;
  readonly scope?: StackScope | undefined;
  /** The stack's project builds the tag. */
  readonly isBuilt?: boolean | undefined;
}

/**
 * The versions that a tag has for this user, newest first. What a stack token has pushed exists only in its stack. Such a token
 * gets an admin's push if that was for its stack, runs there already, or is granted.
 */
export function versionsFor(
  view: StoreView,
  image: string,
  { stack, scope }: ImageUser,
): readonly ImageVersion[] {
  const tag = canonicalTag(image);
  const [row] = view.rowsBy(Table.pushedImages, tagKey(tag));
  const all = row?.spec.versions.filter((one) => !one.isConfined || one.stack === stack) ?? [];
  if (all.length === 0 || scope === undefined || isGranted(scope, 'image', repositoryOf(tag)))
    return all;
  const specs = storedSpecs(view).filter((spec) => stackOf(spec) === stack && isPushed(spec));
  const isUsed = ({ imageId }: ImageVersion): boolean =>
    specs.some(({ task }) => task?.container?.image === `${tag}@${imageId}`);
  return all.filter((one) => one.stack === stack || isUsed(one));
}

/** The pushed version that a reference means: the one with its digest as id, or else the newest of its tag. */
export function pushedVersion(
  view: StoreView,
  image: string,
  user?: ImageUser,
): ImageVersion | undefined {
  const versions = versionsFor(view, image, user ?? { stack: '' });
  const digest = digestOf(image);
  if (digest === '') return user?.isBuilt ? ownVersion(view, image, user) : versions[0];
  // With the containerd image store, an id is also a registry's digest. Only the pushed name selects the pushed image.
  return versions.find(({ imageId }) => imageId === digest);
}

/** The newest version that is not another stack's build. A row stored by 0.5.0 or earlier names only the first of two stacks that built an image. */
function ownVersion(view: StoreView, tag: string, user: ImageUser): ImageVersion | undefined {
  const versions = versionsFor(view, tag, user);
  const { stack } = user;
  const own = versions.filter((one) => one.stack === stack || one.stack === '');
  const isUnrecorded = ({ imageId }: ImageVersion): boolean =>
    own.every((one) => one.imageId !== imageId) &&
    servicesOfStack(view, stack).some(({ current }) => digestOf(imageOf(current.spec)) === imageId);
  return versions.find((one) => own.includes(one) || isUnrecorded(one));
}

/** True if an operator may choose the image of a stack's service, because `authorizeSpec` would let it run that spec. */
export function takesOperatorImage(view: StoreView, spec: ServiceSpec): boolean {
  if (!isOpenToOperators(view, spec)) return false;
  const services = view
    .services()
    .map((row) => ({ spec: row.current.spec, previousSpec: previousRevision(row)?.spec }));
  const local = new Set(view.networks().flatMap((one) => (isOverlay(one.spec) ? [] : one.id)));
  const around = { services, nodes: view.nodes(), local };
  const volumes = volumesOf(spec).map(({ source }) => source);
  return (borrowedVolume(around, volumes) ?? guardedShare(around, spec)) === undefined;
}

/**
 * Keeps an operator from choosing the code of a privileged service by pushing its tag first. A digest is the admin's own choice.
 * @param spec as it is to be stored
 * @throws ShoalError `invalidSpec`
 */
export function checkImageTrusted(view: StoreView, asked: ServiceSpec, spec: ServiceSpec): void {
  const { image = '' } = asked.task?.container ?? {};
  if (!isPushed(spec) || digestOf(image) !== '') return;
  if (pushedVersion(view, spec.task?.container?.image ?? '') !== undefined) return;
  if (takesOperatorImage(view, spec)) return;
  throw new ShoalError(
    'invalidSpec',
    `an operator or a stack token has pushed ${canonicalTag(image)}, so a privileged service does not run it: deploy with --build, or run "shoal push ${image}"`,
    { fields: { field: 'TaskTemplate.ContainerSpec.Image' } },
  );
}

/** Pins a spec that names a pushed tag to the image's id and platform. */
export function withPushedImage(
  view: StoreView,
  spec: ServiceSpec,
  user?: Omit<ImageUser, 'stack'>,
): ServiceSpec {
  const { task } = spec;
  const given = task?.container;
  if (task === undefined || given === undefined) return spec;
  const version = pushedVersion(view, given.image, { ...user, stack: stackOf(spec) });
  if (version === undefined) {
    if (!given.pushedImage) return spec;
    return { ...spec, task: { ...task, container: { ...given, pushedImage: false } } };
  }
  const image = `${canonicalTag(given.image)}@${version.imageId}`;
  const { os = '', architecture = '' } = version.platform ?? {};
  // A 32-bit ARM node reports a variant such as `armv7l`, so the Docker client leaves this architecture out too.
  const platforms = [newPlatform({ os, architecture: architecture === 'arm' ? '' : architecture })];
  const placement = newPlacement({ ...task.placement, platforms });
  const container = { ...given, image, pushedImage: true };
  return { ...spec, task: { ...task, placement, container } };
}
