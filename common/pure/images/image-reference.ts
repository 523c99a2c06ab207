/** The parts of an image reference as the engine's pull call takes them. */
export interface ImageReference {
  /** The repository, such as `nginx` or `registry:5000/a/b`. */
  readonly name: string;
  /** A tag, or a digest with its algorithm; `latest` when the reference has neither. A digest wins over a tag. */
  readonly tag: string;
}

/**
 * Splits `name[:tag][@digest]`. It does not validate: the engine rejects a malformed reference with
 * its own error.
 */
export function splitImageReference(reference: string): ImageReference {
  const at = reference.indexOf('@');
  const named = at < 0 ? reference : reference.slice(0, at);
  const colon = named.indexOf(':', named.lastIndexOf('/') + 1);
  const name = colon < 0 ? named : named.slice(0, colon);
  if (at >= 0) return { name, tag: reference.slice(at + 1) };
  return { name, tag: colon < 0 ? 'latest' : named.slice(colon + 1) };
}

/**
 * Returns an image's registry, by Docker's rule: the first part of the name if it looks like a
 * host, otherwise Docker Hub.
 */
export function registryOf(reference: string): string {
  const slash = reference.indexOf('/');
  const first = reference.slice(0, Math.max(slash, 0));
  const isHost = first === 'localhost' || /[.:]/.test(first) || first !== first.toLowerCase();
  return isHost ? first : 'docker.io';
}

/** From this minor API version on, the containerd image store names an image's repositories in `Identity`. Its `RepoDigests` also name local images. */
export const imageIdentitySinceMinor = 53;

/** True when `reference` names one of the repositories (`name` or `name@digest`) that an image was pulled from or pushed to. */
export function isFromRegistry(reference: string, sources: readonly string[]): boolean {
  const repository = repositoryOf(reference);
  return sources.some((source) => repositoryOf(source) === repository);
}

/** Returns `name:tag` without the digest and without Docker Hub's default prefixes, so that all spellings of a tag are equal. */
export function canonicalTag(reference: string): string {
  const [named = ''] = reference.split('@');
  return `${repositoryOf(named)}:${splitImageReference(named).tag}`;
}

/** The digest after the `@` of a reference; empty if it has none. */
export function digestOf(reference: string): string {
  return reference.split('@')[1] ?? '';
}

export const keeperRepository = 'shoal-pushed';

/** The tag that marks a node's copy of a pushed image. It finds a copy that has another id in the node's engine, and keeps `docker image prune` from removing it. */
export function keeperTag(imageId: string): string {
  return `${keeperRepository}:${imageId.replace('sha256:', '')}`;
}

/** On a node, `shoal-build:HASH` marks the result of a service's latest build, and `shoal-build:HASH-ID` one of its stages. */
export const buildRepository = 'shoal-build';

/** Returns `shoal-build:HASH` for both kinds of tag, and undefined for any other tag. */
export function resultTagOf(tag: string): string | undefined {
  return /^(shoal-build:[0-9a-f]{32})(?:-[0-9a-f]{12})?$/.exec(tag)?.[1];
}

/** The name without its tag, its digest and Docker Hub's default prefixes. */
export function repositoryOf(reference: string): string {
  return splitImageReference(reference).name.replace(
    /^(?:(?:index\.)?docker\.io\/)?(?:library\/)?/,
    '',
  );
}

/** For display: shortens an image's digest to twelve digits, as Docker shows ids. */
export function withShortDigest(image: string): string {
  return image.replace(/(@\w+:\w{12})\w+/, '$1');
}
