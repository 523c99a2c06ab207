// Decides which image each service of a project runs.
import type { ImageAnswer, Project, ProjectService } from '../../../proto/ports/stack-api.ts';
import { canonicalTag, digestOf, registryOf } from '../../../common/pure/images/image-reference.ts';
import type { ImageVersion } from '../../../proto/gen/objects.ts';
import { newPlacement, type Platform, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import { stackOf } from '../rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { platformText } from '../../images/pushed/image-copies.ts';
import { isPushed, pushedVersion, type ImageUser } from '../../controlapi/services/image.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import { isImageReference } from '../../controlapi/validate/image-reference.ts';
import { dataRecord } from '../data/rules/data-record.ts';
import { databaseData } from '../data/rules/database-changes.ts';
import { pinnedImage, pinOf, unpinnedText } from '../../images/rules/image-pin.ts';

/** Stands for an image that is yet to be built. A plan does not show it. */
export const unbuiltId: string = `sha256:${'0'.repeat(64)}`;

type Doubt = Exclude<ImageAnswer, { kind: 'found' }>;

type Deployer = ImageUser & { readonly isAdmin: boolean };

export interface ImageChoice {
  /** The service's spec with the image that it is to run. */
  readonly spec: ServiceSpec;
  /** The plan's words for an image that is yet to be built or pushed. */
  readonly pending?: string | undefined;
  /** A lookup that found no digest. */
  readonly doubt?: Doubt;
}

/** Chooses the images, and asks the registries about new tags only. The result is by service name. */
export async function chooseImages(
  view: StoreView,
  lookUp: (spec: ServiceSpec, isPull: boolean) => Promise<ImageAnswer>,
  { stack, scope, isAdmin, project }: Deployer & { readonly project: Project },
): Promise<ReadonlyMap<string, ImageChoice>> {
  const pending = new Map([...project.pendingImages].map(([tag, id]) => [canonicalTag(tag), id]));
  const built = new Map(
    [...(project.builtImages ?? [])].map(([tag, id]) => [canonicalTag(tag), id]),
  );
  const choose = async (service: ProjectService): Promise<ImageChoice> => {
    const row = serviceNamed(view, service.spec.name);
    const current = row && stackOf(row.current.spec) === stack ? row.current.spec : undefined;
    const spec = withLoginOf(current, service.spec);
    const user = { ...service, spec, stack, scope, isAdmin };
    const known = builtChoice(view, user, built) ?? knownChoice(view, user, current, pending);
    if (known !== undefined) return known;
    const left = current || service.pull ? undefined : leftImage(view, stack, spec);
    const again = left && (await choose({ ...service, spec: withImage(spec, left, []) }));
    // The tag stands in for an image that neither the registry nor a node has any more.
    if (again && again.doubt?.kind !== 'missing') return again;
    const image = imageOf(spec);
    const answer = await lookUp(spec, service.pull);
    const kept = keptImage(spec, current);
    if (answer.kind !== 'found') {
      if (isForeign(view, kept ?? spec, { stack, scope })) {
        const message = `only another stack has built ${image}: run "shoal compose build" for this one, or share an image with "shoal push ${image}"`;
        return { spec, doubt: { kind: 'missing', message } };
      }
      const ofCopies = kept || digestOf(image) !== '' ? undefined : copyChoice(spec, answer);
      if (ofCopies !== undefined) return ofCopies;
      const isPinned = digestOf(kept ? pinnedImage(view, kept) : image) !== '';
      const doubt = service.pull && digestOf(image) === '' ? failedPull(answer, isPinned) : answer;
      return { spec: kept ?? spec, doubt: isPinned ? doubt : leftUnpinned(doubt) };
    }
    const isSame = kept && pinOf(view, kept)?.spec.digest === answer.digest;
    if (isSame && !isForeign(view, kept, { stack, scope })) return { spec: kept };
    if (digestOf(image) !== '') return { spec: withImage(spec, image, answer.platforms) };
    return { spec: withImage(spec, `${canonicalTag(image)}@${answer.digest}`, answer.platforms) };
  };
  const choices = project.services.map(async (one) => [one.name, await choose(one)] as const);
  return new Map(await Promise.all(choices));
}

/** A database keeps its digest while its service is removed, as Compose keeps an image through `down`. */
function leftImage(view: StoreView, stack: string, spec: ServiceSpec): string | undefined {
  const left = databaseData(view, dataRecord(view, stack), spec)?.mount.pinnedImage ?? '';
  const isSame = digestOf(left) !== '' && canonicalTag(left) === canonicalTag(imageOf(spec));
  return isSame && digestOf(imageOf(spec)) === '' ? left : undefined;
}

/** For a tag of which the stack has no build: true if a later admission would pin the spec to another stack's. */
function isForeign(view: StoreView, spec: ServiceSpec, user: ImageUser): boolean {
  return digestOf(imageOf(spec)) === '' && pushedVersion(view, imageOf(spec), user) !== undefined;
}

/** After a failed lookup, each node would run its own copy of the tag or pull a newer one. The copies that nodes have pulled decide instead. */
function copyChoice(spec: ServiceSpec, answer: Doubt): ImageChoice | undefined {
  const { copies = [], lookupError, isLocal, message } = answer;
  const pulled = copies.filter(({ digests, mayBeLocal }) => digests.length > 0 && !mayBeLocal);
  const [first] = pulled;
  if (first === undefined) return undefined;
  const image = imageOf(spec);
  const digest = first.digests.find((one) => pulled.every(({ digests }) => digests.includes(one)));
  if (digest === undefined) {
    const cause = `${lookupError}, and the nodes have different images with that tag`;
    const advice = `repeat the command later, or choose a node's image, as with "shoal push --from ${first.node} ${image}"`;
    return { spec, doubt: { kind: 'missing', message: `${cause}: ${advice}` } };
  }
  if (isLocal === true) return undefined;
  const doubt = { ...answer, message: message || `${lookupError}, so the nodes' copies are used` };
  return { spec: withImage(spec, `${canonicalTag(image)}@${digest}`, []), doubt };
}

/** A lookup that the user asked for must succeed. It is only a warning for an image that nodes have and no registry has ever pinned. */
function failedPull(answer: Doubt, isPinned: boolean): Doubt {
  const { message, lookupError } = answer;
  if (lookupError === undefined || isPinned)
    return { ...answer, kind: 'missing', message: lookupError ?? message };
  return { ...answer, message: message || `${lookupError}, so the nodes' copies are used` };
}

/** Adds the consequence to the warning, unless the image is a local one. */
function leftUnpinned(doubt: Doubt): Doubt {
  const { kind, message, lookupError, isLocal } = doubt;
  if (kind === 'missing' || isLocal === true) return doubt;
  const consequence = 'Until the cluster has pinned its digest, a new task may run a newer image';
  return {
    ...doubt,
    message: `${message || lookupError}. ${consequence}`,
    ...(message === '' && { missingImage: '' }),
  };
}

/** Two deploys at once push the same tags, so a release names the ids of its own images. */
function builtChoice(
  view: StoreView,
  user: ProjectService & Deployer,
  built: ReadonlyMap<string, string>,
): ImageChoice | undefined {
  const { spec, isAdmin } = user;
  const tag =
    isImageReference(imageOf(spec)) && digestOf(imageOf(spec)) === ''
      ? canonicalTag(imageOf(spec))
      : '';
  const id = built.get(tag);
  if (!id) return undefined;
  const version = pushedVersion(view, `${tag}@${id}`, user);
  // A digest counts as the admin's own choice, so an operator's image must pass admission by its tag.
  if (version && (!isAdmin || !version.isConfined))
    return { spec: withImage(spec, `${tag}@${id}`, []) };
  if (pushedVersion(view, tag, user)?.imageId === id) return undefined;
  const message = `another push has replaced the image ${tag} meanwhile: repeat the command`;
  return { spec, doubt: { kind: 'missing', message } };
}

/** The choice that needs no registry, if there is one. Admission pins a pushed tag, and refuses a malformed one. */
function knownChoice(
  view: StoreView,
  { spec, pull, stack, scope, isAdmin, isBuilt }: ProjectService & Deployer,
  current: ServiceSpec | undefined,
  pending: ReadonlyMap<string, string>,
): ImageChoice | undefined {
  const image = imageOf(spec);
  if (!isImageReference(image)) return { spec };
  const pushed = pushedVersion(view, image, { stack, scope, isBuilt });
  const pendingId = pending.get(canonicalTag(image));
  // An admin's push of the same image lifts its confinement.
  const isLifted = isAdmin && pushed?.isConfined === true;
  if (pendingId !== undefined && (pendingId !== pushed?.imageId || isLifted)) {
    return pendingChoice(spec, current, { pendingId, pushed });
  }
  if (pushed !== undefined) return { spec };
  const kept = pull ? undefined : keptImage(spec, current);
  if (isForeign(view, kept ?? spec, { stack, scope })) return undefined;
  const message = kept && unpinnedText(view, kept);
  return kept && { spec: kept, ...(message && { doubt: { kind: 'unpinned', message } }) };
}

/** Plans with the image that the service runs now in place of one that is yet to be pushed. `pendingId` is empty before its build. */
function pendingChoice(
  spec: ServiceSpec,
  current: ServiceSpec | undefined,
  { pendingId, pushed }: { readonly pendingId: string; readonly pushed: ImageVersion | undefined },
): ImageChoice {
  const tag = canonicalTag(imageOf(spec));
  const [wanted] = platformsOf(spec).map(platformText);
  const used = [
    pushed?.platform ?? [],
    current && isPushed(current) ? platformsOf(current) : [],
  ].flat();
  // Admission would give the spec the platform of an image that the cluster has.
  if (wanted !== undefined && used.some((one) => platformText(one) !== wanted)) {
    const image = `${tag}@${pendingId || unbuiltId}`;
    return { spec: withImage(spec, image, []), pending: `an image for ${wanted} is pushed` };
  }
  if (!current || canonicalTag(imageOf(current)) !== tag)
    return { spec, pending: 'a new image is pushed' };
  const kept = withImage(spec, imageOf(current), platformsOf(current));
  if (pendingId === '') return { spec: kept, pending: 'the image changes if its build does' };
  const isRunning = digestOf(imageOf(current)) === pendingId;
  return { spec: kept, pending: isRunning ? undefined : 'a new image is pushed' };
}

/** The spec with the image that the service runs now, if that is what its reference names. */
function keptImage(spec: ServiceSpec, current: ServiceSpec | undefined): ServiceSpec | undefined {
  if (current === undefined || current.task?.container?.pushedImage === true) return undefined;
  const wanted = imageOf(spec);
  const running = imageOf(current);
  const isSame =
    canonicalTag(wanted) === canonicalTag(running) &&
    ['', digestOf(running)].includes(digestOf(wanted));
  return isSame ? withImage(spec, running, platformsOf(current)) : undefined;
}

/** Keeps the login that `--with-registry-auth` stored, for the same registry only, unless the request has another. */
function withLoginOf(current: ServiceSpec | undefined, spec: ServiceSpec): ServiceSpec {
  const { task } = spec;
  if (task?.container?.registryAuth) return spec;
  const { image = '', registryAuth = '' } = current?.task?.container ?? {};
  if (task?.container === undefined || registryOf(image) !== registryOf(imageOf(spec))) return spec;
  return { ...spec, task: { ...task, container: { ...task.container, registryAuth } } };
}

function platformsOf({ task }: ServiceSpec): readonly Platform[] {
  return task?.placement?.platforms ?? [];
}

/** Platforms that the spec names win over those of the image. */
export function withImage(
  spec: ServiceSpec,
  image: string,
  platforms: readonly Platform[],
): ServiceSpec {
  const { task } = spec;
  if (task?.container === undefined) return spec;
  const isDecided = platformsOf(spec).length > 0 || platforms.length === 0;
  const placement = isDecided ? task.placement : newPlacement({ ...task.placement, platforms });
  return { ...spec, task: { ...task, placement, container: { ...task.container, image } } };
}
