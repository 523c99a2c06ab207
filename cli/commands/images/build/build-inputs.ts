// Hashes what a build is made from, so that two clones of a project get the same key.
import { isShoalError } from '../../../../common/pure/errors.ts';
import { shortList } from '../../../../common/pure/text/phrases.ts';
import type { TarEntry } from '../../../../common/run/image-archive/tar.ts';
import { mayCopy } from '../../../compose/build/dockerfile.ts';
import {
  basesOf,
  isRemoteContext,
  outsideImages,
  type Recipe,
} from '../../../compose/build/recipes.ts';
import type { ProjectDisk } from '../../../compose/paths/disk.ts';
import { printable } from '../../../render/text.ts';
import { CliError } from '../../context.ts';
import type { BaseImages } from './base-images.ts';
import { contextEntries } from './context-archive.ts';
import { type ContextHash, hashContext } from './context-hash.ts';
import type { DockerHost } from './host.ts';

export interface InputParts {
  readonly stack: string;
  readonly disk: ProjectDisk;
  readonly docker: DockerHost;
  readonly bases: Pick<BaseImages, 'find'>;
  /** All builds of the command. */
  readonly recipes: readonly Recipe[];
}

/** They leave out the images of other builds, whose ids `buildKeys` adds. */
export interface BuildInputs {
  /** The hashes of the builds that can stand in for this one. The last is its own. Empty if an input is unknown. */
  readonly hashes: readonly string[];
  /** Why there are none. */
  readonly unknown?: string;
}

export async function readInputs(
  parts: InputParts,
  recipe: Recipe,
  signal: AbortSignal,
): Promise<BuildInputs> {
  const unknown = unknownInput(recipe);
  if (unknown !== undefined) return { hashes: [], unknown };
  try {
    return { hashes: await hashInputs(parts, recipe, signal) };
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof CliError || isShoalError(error))) throw error;
    return { hashes: [], unknown: error.message };
  }
}

/** `baseIds` are the cluster's ids of the other builds' images that the build uses. */
export function buildKeys(
  disk: ProjectDisk,
  { hashes }: BuildInputs,
  baseIds: readonly string[],
): readonly string[] {
  return hashes.map((hash) => disk.sha256(new TextEncoder().encode([hash, ...baseIds].join(' '))));
}

/** Advice about a context with files that differ between clones. */
export function cloneAdvice(parts: InputParts, recipe: Recipe): string | undefined {
  const { context } = recipe.build;
  const names = new Set(ownEntries(parts, recipe).map(({ name }) => name));
  const own = ['.git', ...parts.disk.git(context).ignored]
    .map((name) => name.replace(/\/$/, ''))
    .filter((name) => names.has(name));
  if (own.length === 0) return undefined;
  return printable(
    `! ${recipe.service}: a deploy from another clone will rebuild and restart it if these differ: ${shortList(own)}. Name what the image does not need in ${context}/.dockerignore`,
  );
}

function unknownInput({ build, contexts, unknown }: Recipe): string | undefined {
  if (isRemoteContext(build)) return 'its context is remote';
  if (build.no_cache === true) return 'it sets no_cache';
  if ((build.no_cache_filter ?? []).length > 0) return 'it sets no_cache_filter';
  const [remote] = contexts.find(([, source]) => !/^(?:\/|docker-image:\/\/)/.test(source)) ?? [];
  return remote === undefined ? unknown : `its context ${remote} is not a local directory`;
}

async function hashInputs(
  parts: InputParts,
  recipe: Recipe,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { stack, disk, bases, recipes } = parts;
  const { build, dockerfile } = recipe;
  const images = await Promise.all(
    outsideImages(recipe, recipes).map(async (image) => {
      const { identity, failure } = await bases.find(image, build.pull === true, signal);
      if (identity !== undefined) return identity;
      throw new CliError(`its base image ${image} cannot be looked up (${failure})`);
    }),
  );
  const contexts = recipe.contexts.toSorted(([left], [right]) => (left < right ? -1 : 1));
  const own = { directory: build.context, entries: ownEntries(parts, recipe) };
  const trees: ContextHash[] = [await hashContext(parts, own, signal)];
  for (const [, directory] of contexts.filter(([, source]) => source.startsWith('/')))
    trees.push(
      await hashContext(
        parts,
        { directory, entries: contextEntries(disk, directory, { isThorough: true }) },
        signal,
      ),
    );
  const sorted = (pairs: Iterable<unknown>): string[] =>
    [...pairs].map((pair) => JSON.stringify(pair)).toSorted();
  const inputs = {
    stack,
    platform: recipe.platform,
    dockerfile: dockerfile && disk.sha256(dockerfile.bytes),
    target: build.target,
    args: sorted(recipe.args),
    labels: sorted(Object.entries(build.labels ?? {})),
    network: [build.network, sorted(build.extra_hosts ?? []), sorted(build.entitlements ?? [])],
    // As in Docker's cache, the values do not count: each teammate and each CI run has its own token.
    secrets: sorted(recipe.secrets.map(({ id }) => id)),
    contexts: contexts.map(([name, source]) => [name, source.startsWith('/') ? '' : source]),
    images,
    trees: trees.map(({ content }) => content),
  };
  // A clone made with umask 077 can use an image of readable files. The reverse could break a service that is not root.
  const readable = trees.map(({ access, isUniform }) => (isUniform ? '' : access));
  const hashes = [readable, trees.map(({ access }) => access)].map((access) =>
    disk.sha256(new TextEncoder().encode(JSON.stringify({ ...inputs, access }))),
  );
  return [...new Set(hashes)];
}

/** The context, without each `.git` that no instruction reads. */
function ownEntries({ disk, recipes }: InputParts, recipe: Recipe): readonly TarEntry[] {
  const copied = [
    ...recipe.copied,
    ...basesOf(recipe, recipes).flatMap(({ triggered }) => triggered),
  ];
  return contextEntries(disk, recipe.build.context, {
    dockerfile: recipe.dockerfile?.path,
    isThorough: true,
    isLeftOut: (name) => /(?:^|\/)\.git$/.test(name) && !mayCopy(copied, name),
  });
}
