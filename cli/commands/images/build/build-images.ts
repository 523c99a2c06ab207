import { buildRepository } from '../../../../common/pure/images/image-reference.ts';
import { withDeadline } from '../../../../common/run/deadline.ts';
import type { BuildRoomRequest } from '../../../../proto/http/builds.ts';
import { basesOf, outsideImages, type Recipe } from '../../../compose/build/recipes.ts';
import type { ProjectDisk } from '../../../compose/paths/disk.ts';
import { printable } from '../../../render/text.ts';
import { CliError, type CommandContext, type DaemonApi } from '../../context.ts';
import type { BaseImages } from './base-images.ts';
import { BuildOutput, hiddenValues } from './build-output.ts';
import { type BuildSite, isPlatform, selectedBuilder } from './build-site.ts';
import { type BuildJob, runBuild } from './builders.ts';
import { type EngineImage, findImage } from './engine.ts';
import type { DockerHost } from './host.ts';
import { holdRoom, isSameEngine, NodeBuild } from './node-builds.ts';
import { TriggerWatch } from './trigger-watch.ts';
import { liveLines } from '../../live-lines.ts';

const parallelBuilds = 4;
const failureLines = 30;
/** Time to tag the stages of an interrupted build. */
const tidyMs = 3000;
const lacksSpace = /no space left|ENOSPC|enough free space|disk quota exceeded/i;

export interface BuildParts {
  readonly context: CommandContext;
  readonly docker: DockerHost;
  readonly disk: ProjectDisk;
  readonly site: BuildSite;
  readonly bases: BaseImages;
  /** Uses no cached layers. */
  readonly noCache?: boolean;
  /** Returns the start of an error line about a service. */
  readonly locate: (service: string) => string;
  /** Gets each image while the others may still build. */
  readonly onBuilt?: (built: BuiltImage) => void;
}

export interface BuiltImage {
  readonly recipe: Recipe;
  readonly image: EngineImage;
  /** The engine that has it. */
  readonly engine: DaemonApi;
  /** True if the build ran `ONBUILD` steps that may be from outside the project, whose inputs are unknown. */
  readonly hasUnknownSteps: boolean;
}

/**
 * Builds each recipe after its bases, a few at a time. A node frees disk space first, and keeps the results until `signal` aborts.
 * @throws CliError with the last output of a build that fails
 */
export async function buildImages(
  parts: BuildParts,
  recipes: readonly Recipe[],
  signal: AbortSignal,
): Promise<readonly BuiltImage[]> {
  const { context, site, disk } = parts;
  const isOnNode = !site.isLocal || (await isSameEngine([site.engine, context.api], signal));
  const ID = disk.sha256(
    new TextEncoder().encode(`${context.clock.nowMs()} ${recipes[0]?.tags[0]}`),
  );
  const hold = async (Phase: BuildRoomRequest['Phase'], until: AbortSignal): Promise<boolean> =>
    isOnNode && (await holdRoom(context.api, { ID, Phase }, AbortSignal.any([signal, until])));
  const attempt = async (phase: 'first' | 'repeat'): Promise<readonly BuiltImage[]> => {
    const ended = new AbortController();
    const mayRepeat = (await hold(phase, ended.signal)) && phase === 'first';
    try {
      const built = await buildAll({ ...parts, isOnNode }, recipes, signal);
      await hold('built', signal);
      return built;
    } catch (error) {
      if (!mayRepeat || !lacksSpace.test(String(error))) throw error;
    } finally {
      ended.abort();
    }
    context.err("the node's disk is full: freeing space, and building again\n");
    return await attempt('repeat');
  };
  return await attempt('first');
}

async function buildAll(
  parts: BuildParts & { readonly isOnNode: boolean },
  recipes: readonly Recipe[],
  signal: AbortSignal,
): Promise<readonly BuiltImage[]> {
  const { context, site, isOnNode } = parts;
  const { engine, isLocal } = site;
  const builders = await prepareBuilders(parts, recipes, signal);
  const failed = new AbortController();
  const inner = AbortSignal.any([signal, failed.signal]);
  const names = recipes.map(({ service }) => service).join(', ');
  const [builder] = builders.values();
  const where = builder === undefined ? '' : ` with the builder ${printable(builder)}`;
  context.err(`building ${printable(names)}${isLocal ? where : " on the manager's engine"}\n`);
  // An image records its arguments, so a build can show those of its base.
  const hidden = recipes.flatMap((recipe) => hiddenValues(recipe, parts.disk));
  const logs = new Map<string, BuildOutput>();
  using _ = liveLines(context, () =>
    [...logs].flatMap(([service, log]) => log.lastLines(1).map((line) => `  ${service}: ${line}`)),
  );
  const build = async (recipe: Recipe): Promise<BuiltImage> => {
    const { service, tags } = recipe;
    const isBase = recipes.some((other) => basesOf(other, recipes).includes(recipe));
    // A task may run a tag of the manager's engine, so that moves only if another build needs it.
    const scratch = `${buildRepository}:${parts.disk.sha256(new TextEncoder().encode(tags.join(' '))).slice(0, 32)}`;
    const named = isLocal || isBase ? [...tags, ...(recipe.build.tags ?? [])] : [];
    const given = isOnNode ? [...named, scratch] : named;
    const job = { ...parts, ...settingsOf(parts, recipe, builders), engine, isLocal, tags: given };
    try {
      const onNode = isOnNode ? await NodeBuild.begin(engine, scratch, inner) : undefined;
      const watch = new TriggerWatch();
      const log = new BuildOutput(hidden);
      logs.set(service, log);
      const output = (text: string): void => {
        log.add(text);
        onNode?.read(text);
        watch.read(text);
      };
      const isBuilt = await runBuild({ ...job, output }, inner).catch(async (error: unknown) => {
        const limit = { ...context, durationMs: tidyMs, signal: new AbortController().signal };
        await withDeadline(limit, async (late) => onNode?.end(false, late)).catch(() => {});
        throw error;
      });
      await onNode?.end(isBuilt, inner);
      const image = isBuilt ? await findImage(engine, given[0] ?? '', inner) : undefined;
      const hasUnknownSteps = watch.hasTriggers && outsideImages(recipe, recipes).length > 0;
      const built = image && { recipe, image, engine, hasUnknownSteps };
      if (built) parts.onBuilt?.(built);
      if (built) return built;
      log.add('\n');
      throw new CliError(failureText(site, recipe, log.lastLines(failureLines)));
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      const start = printable(`${parts.locate(service)}${service}.build`);
      throw new CliError(`${start}: ${error.message}\nnothing was changed`);
    }
  };
  const runs = startInOrder(recipes, build);
  try {
    return await Promise.all(runs);
  } finally {
    failed.abort();
    await Promise.allSettled(runs);
  }
}

/** Starts each build after those of its bases, and at most `parallelBuilds` at once. */
function startInOrder(
  recipes: readonly Recipe[],
  build: (recipe: Recipe) => Promise<BuiltImage>,
): readonly Promise<BuiltImage>[] {
  const runs = new Map<Recipe, Promise<BuiltImage>>();
  for (const [index, recipe] of recipes.entries()) {
    const earlier = [...basesOf(recipe, recipes), recipes[index - parallelBuilds]];
    const ready = Promise.all(earlier.flatMap((one) => (one && runs.get(one)) ?? []));
    runs.set(
      recipe,
      ready.then(() => build(recipe)),
    );
  }
  return [...runs.values()];
}

/** Returns the recipes that the selected builder can build. For the others, it updates the engine's base images. */
async function prepareBuilders(
  { context, docker, site, bases }: BuildParts,
  recipes: readonly Recipe[],
  signal: AbortSignal,
): Promise<ReadonlyMap<Recipe, string>> {
  const selected = site.isLocal ? await selectedBuilder(docker, signal) : undefined;
  const builders = new Map<Recipe, string>();
  const used = new Set<string>();
  const report = (line: string): void => context.err(`${printable(line)}\n`);
  for (const recipe of recipes) {
    const images = recipe.build.pull === true ? [] : outsideImages(recipe, recipes);
    const found = await Promise.all(images.map((image) => bases.find(image, false, signal)));
    const own =
      basesOf(recipe, recipes)[0]?.tags[0] ?? images.find((_, at) => found[at]?.isEngineOnly);
    if (selected !== undefined && own === undefined) {
      builders.set(recipe, selected);
      continue;
    }
    for (const image of images) used.add(image);
    if (selected !== undefined)
      report(
        `! ${recipe.service}: the engine builds it, because the builder ${selected} cannot read the engine's image ${own}`,
      );
  }
  for (const image of used) await bases.refresh(image, report, signal);
  return builders;
}

function settingsOf(
  { site, noCache }: BuildParts,
  recipe: Recipe,
  builders: ReadonlyMap<Recipe, string>,
): Pick<BuildJob, 'recipe' | 'builder' | 'platform'> {
  const builder = builders.get(recipe);
  const isNative = recipe.isPlatformChosen === true && recipe.platform === site.platform;
  return {
    recipe: noCache === true ? { ...recipe, build: { ...recipe.build, no_cache: true } } : recipe,
    builder,
    platform: builder === undefined && isNative ? undefined : recipe.platform,
  };
}

/** Builders report these causes only as text. */
function failureText(site: BuildSite, recipe: Recipe, lines: readonly string[]): string {
  const text = ['the build failed:', ...lines].join('\n  ');
  if (/exec format error/i.test(text) && !isPlatform(recipe, site.platform))
    return `${text}\nThe image is for ${printable(recipe.platform ?? '')} and the engine is ${printable(site.platform)}: install QEMU's binfmt handlers there, or select a buildx builder of that platform.`;
  if (/pull access denied|no basic auth credentials|failed to authorize/i.test(text))
    return `${text}\nIf a base image is private, run "docker login" for its registry on this machine.`;
  if (/cache export.* not supported/i.test(text))
    return `${text}\nFor cache_to, select another builder with "docker buildx create --use". An image that starts from a local image needs the containerd image store instead.`;
  return text;
}
