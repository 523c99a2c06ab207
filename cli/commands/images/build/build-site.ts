// Chooses the platform of each build, and the engine and the builder that run them.
import type { BuildPlatform } from '../../../../proto/http/builds.ts';
import { basesOf, forPlatform, type Recipe } from '../../../compose/build/recipes.ts';
import { printable } from '../../../render/text.ts';
import { CliError, type CommandContext, type DaemonApi, DaemonError } from '../../context.ts';
import { getJson, platformOf } from './engine.ts';
import type { DockerHost } from './host.ts';
import type { StackBuilds } from './stack-builds.ts';

export interface BuildSite {
  readonly engine: DaemonApi;
  /** False for the manager's engine. */
  readonly isLocal: boolean;
  readonly platform: string;
}

/** Gives each recipe that names no platform that of the nodes which can run its services. */
export async function withPlatforms(
  { context, builds }: { readonly context: CommandContext; readonly builds: StackBuilds },
  recipes: readonly Recipe[],
  signal: AbortSignal,
): Promise<readonly Recipe[]> {
  const choose = async (recipe: Recipe): Promise<BuildPlatform> => {
    const family = familyOf(recipe, recipes);
    const named = recipe.platform ?? family.find(({ platform }) => platform)?.platform;
    if (named !== undefined) return { Platform: named, Others: [] };
    const chosen = await builds.platform(
      family.flatMap(({ users }) => users),
      signal,
    );
    return chosen.Platform
      ? chosen
      : { Platform: await platformOf(context.api, signal), Others: [] };
  };
  const placed: Recipe[] = [];
  for (const recipe of recipes) {
    const { Platform, Others } = await choose(recipe);
    const note = `! ${recipe.service}: its image is for ${Platform}, so no ${Others.join(' or ')} node runs it. To choose, set "platform" in the service`;
    if (Others.length > 0) context.err(`${printable(note)}\n`);
    placed.push(forPlatform(recipe, Platform));
  }
  return placed;
}

/** The builds that are connected through their bases, and so need one platform. Bases come last. */
function familyOf(recipe: Recipe, all: readonly Recipe[]): readonly Recipe[] {
  const family = new Set([recipe]);
  for (const member of family) {
    const users = all.filter((other) => basesOf(other, [member]).length > 0);
    for (const one of [...basesOf(member, all), ...users]) family.add(one);
  }
  return all.filter((one) => family.has(one)).toReversed();
}

export function isPlatform({ platform }: Recipe, wanted: string): boolean {
  return `${platform}/`.startsWith(`${wanted}/`);
}

/**
 * One engine builds all images, because they may be built from each other. The manager's is used if the client has none, or if it
 * saves emulation and no build exports a cache. Undefined if the caller can use neither.
 */
export async function chooseSite(
  { api, local }: { readonly api: DaemonApi; readonly local: DaemonApi | undefined },
  recipes: readonly Recipe[],
  signal: AbortSignal,
): Promise<BuildSite | undefined> {
  const own = local && { engine: local, isLocal: true, platform: await platformOf(local, signal) };
  if (own && recipes.every((recipe) => isPlatform(recipe, own.platform))) return own;
  if (own && recipes.some(({ build }) => (build.cache_to ?? []).length > 0)) return own;
  try {
    await getJson(api, '/images/shoal-build/json', signal);
  } catch (error) {
    if (error instanceof DaemonError && error.status === 403) return own;
    throw error;
  }
  const platform = await platformOf(api, signal);
  const isBetter = platform !== own?.platform && recipes.some((one) => isPlatform(one, platform));
  return own && !isBetter ? own : { engine: api, isLocal: false, platform };
}

/** The builder that `docker buildx use` or `BUILDX_BUILDER` selects, unless that is the engine's own. @throws CliError */
export async function selectedBuilder(
  { run }: DockerHost,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (run === undefined) return undefined;
  let text = '';
  const buildx = (verb: string): Promise<boolean> => {
    text = '';
    const output = (chunk: string): void => {
      text += chunk;
    };
    return run({ args: ['buildx', verb], env: {}, input: '', through: undefined, output }, signal);
  };
  if (await buildx('inspect')) {
    const driver = /^Driver:[ \t]*(\S+)/m.exec(text)?.[1] ?? 'docker';
    return driver === 'docker' ? undefined : /^Name:[ \t]*(\S+)/m.exec(text)?.[1];
  }
  const why = printable(text.trim().split('\n').at(-1) ?? '');
  // Podman's `docker` has a `buildx` without builders.
  if (!(await buildx('version')) || !text.includes('docker/buildx')) return undefined;
  throw new CliError(
    `cannot use the selected buildx builder (${why}): select another with "docker buildx use" or BUILDX_BUILDER\nnothing was changed`,
  );
}
