import { buildRepository } from '../../../../common/pure/image-reference.ts';
import { encodeUtf8 } from '../../../../common/pure/utf8.ts';
import { basesOf, type Recipe } from '../../../compose/build/recipes.ts';
import type { ProjectDisk } from '../../../compose/paths/disk.ts';
import { printable } from '../../../render/text.ts';
import { CliError, type CommandContext, type DaemonApi, DaemonError } from '../../context.ts';
import { BuildOutput, hiddenValues } from './build-output.ts';
import { runBuild } from './builders.ts';
import { type EngineImage, findImage, getJson, platformOf } from './engine.ts';
import type { DockerHost } from './host.ts';
import { isSameEngine, NodeBuild } from './node-builds.ts';

const parallelBuilds = 4;
const failureLines = 30;
const progressMs = 200;

export interface BuildParts {
  readonly context: CommandContext;
  readonly docker: DockerHost;
  readonly disk: ProjectDisk;
  /** The client's own engine, if it has one. */
  readonly local: DaemonApi | undefined;
  /** Returns the start of an error line about a service. */
  readonly locate: (service: string) => string;
}

export interface BuiltImage {
  readonly tags: readonly string[];
  readonly image: EngineImage;
  /** The engine that has it. */
  readonly engine: DaemonApi;
}

/**
 * Builds each recipe after its bases, a few at a time.
 * @throws CliError with the last output of a build that fails
 */
export async function buildImages(
  parts: BuildParts,
  recipes: readonly Recipe[],
  signal: AbortSignal,
): Promise<readonly BuiltImage[]> {
  if (recipes.length === 0) return [];
  const { context } = parts;
  const { engine, cluster, own } = await chooseEngine(parts, recipes, signal);
  const isLocal = engine === parts.local;
  const isOnNode = !isLocal || (await isSameEngine([engine, context.api], signal));
  const failed = new AbortController();
  const inner = AbortSignal.any([signal, failed.signal]);
  const names = recipes.map(({ service }) => service).join(', ');
  context.err(`building ${printable(names)}${isLocal ? '' : " on the manager's engine"}\n`);
  using progress = new Progress(parts, recipes);
  const build = async (recipe: Recipe): Promise<BuiltImage> => {
    const { service, tags } = recipe;
    const isBase = recipes.some((other) => basesOf(other, recipes).includes(recipe));
    // A task may run a tag of the manager's engine, so that moves only if another build needs it.
    const scratch = `${buildRepository}:${parts.disk.sha256(encodeUtf8(tags.join(' '))).slice(0, 32)}`;
    const named = isLocal || isBase ? [...tags, ...(recipe.build.tags ?? [])] : [];
    const given = isOnNode ? [...named, scratch] : named;
    const platform = recipe.platform ?? (own === cluster ? undefined : cluster);
    const job = { ...parts, recipe, engine, isLocal, tags: given, platform };
    try {
      const onNode = isOnNode ? await NodeBuild.begin(engine, scratch, inner) : undefined;
      const output = (text: string): void => {
        progress.add(recipe, text);
        onNode?.read(text);
      };
      const isBuilt = await runBuild({ ...job, output }, inner);
      await onNode?.end(isBuilt, inner);
      const image = isBuilt ? await findImage(engine, given[0] ?? '', inner) : undefined;
      if (image !== undefined) return { tags, image, engine };
      throw new CliError(['the build failed:', ...progress.lastLines(recipe)].join('\n  '));
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      const start = printable(`${parts.locate(service)}${service}.build`);
      throw new CliError(`${start}: ${error.message}\nnothing was changed`);
    }
  };
  const runs = new Map<Recipe, Promise<BuiltImage>>();
  for (const [index, recipe] of recipes.entries()) {
    const earlier = [...basesOf(recipe, recipes), recipes[index - parallelBuilds]];
    const ready = Promise.all(earlier.flatMap((one) => (one && runs.get(one)) ?? []));
    runs.set(
      recipe,
      ready.then(() => build(recipe)),
    );
  }
  try {
    return await Promise.all(runs.values());
  } finally {
    failed.abort();
    await Promise.allSettled(runs.values());
  }
}

/** One engine builds all images, because they may be built from each other. */
async function chooseEngine(
  { context: { api }, local }: BuildParts,
  recipes: readonly Recipe[],
  signal: AbortSignal,
): Promise<{ readonly engine: DaemonApi; readonly own: string; readonly cluster: string }> {
  const [cluster, own] = await Promise.all([
    platformOf(api, signal),
    local && platformOf(local, signal),
  ]);
  const isWanted = (one: string): boolean =>
    recipes.some(({ platform = cluster }) => `${platform}/`.startsWith(`${one}/`));
  if (local && own && (own === cluster || !isWanted(cluster)))
    return { engine: local, own, cluster };
  try {
    await getJson(api, '/images/shoal-build/json', signal);
  } catch (error) {
    if (!(error instanceof DaemonError && error.status === 403)) throw error;
    const why = own
      ? `this machine's engine is ${own}, not ${cluster}`
      : 'this machine has no Docker Engine that responds';
    throw new CliError(
      `${why}, and building on a node needs the admin role. Use an admin's token, or name an image of a registry in place of "build"`,
    );
  }
  return { engine: api, own: cluster, cluster };
}

/** Keeps the output of the builds, and shows the last line of each on a terminal. */
class Progress implements Disposable {
  readonly #context: CommandContext;
  readonly #screen: ReturnType<CommandContext['openScreen']>;
  readonly #outputs: ReadonlyMap<Recipe, BuildOutput>;
  #drawnAtMs: number;

  constructor({ context, disk }: BuildParts, recipes: readonly Recipe[]) {
    this.#context = context;
    this.#screen = context.openScreen();
    this.#drawnAtMs = context.clock.nowMs();
    // An image records its arguments, so a build can show those of its base.
    const values = recipes.flatMap((recipe) => hiddenValues(recipe, disk));
    this.#outputs = new Map(recipes.map((recipe) => [recipe, new BuildOutput(values)]));
  }

  add(recipe: Recipe, text: string): void {
    this.#outputs.get(recipe)?.add(text);
    const nowMs = this.#context.clock.nowMs();
    if (this.#screen === undefined || nowMs - this.#drawnAtMs < progressMs) return;
    this.#drawnAtMs = nowMs;
    const lines = [...this.#outputs].flatMap(([{ service }, output]) =>
      output.lastLines(1).map((line) => `  ${printable(service)}: ${line}`),
    );
    this.#screen.draw(lines);
  }

  lastLines(recipe: Recipe): readonly string[] {
    this.add(recipe, '\n');
    return this.#outputs.get(recipe)?.lastLines(failureLines) ?? [];
  }

  [Symbol.dispose](): void {
    this.#screen?.draw([]);
    this.#screen?.done();
  }
}
