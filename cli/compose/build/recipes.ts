import { isShoalError } from '../../../common/pure/errors.ts';
import { canonicalTag } from '../../../common/pure/images/image-reference.ts';
import { decodeUtf8 } from '../../../common/pure/text/utf8.ts';
import type { BuildUser } from '../../../proto/http/builds.ts';
import type { ComposeProject } from '../load/load.ts';
import { resolvePath } from '../load/posix-path.ts';
import type { ComposeBuild } from '../model.ts';
import type { ProjectDisk } from '../paths/disk.ts';
import { Place, type KeyFinding } from '../translate/findings.ts';
import type { ImageBuild } from '../translate/translate.ts';
import { type DockerfileFacts, scanDockerfile } from './dockerfile.ts';

const handledKeys = `context dockerfile dockerfile_inline target args labels tags platforms network
  no_cache no_cache_filter pull cache_from cache_to shm_size extra_hosts ulimits secrets ssh
  additional_contexts entitlements`;

/** The keys that only the `docker` program with BuildKit can pass on. */
export const buildKitKeys = [
  'secrets',
  'ssh',
  'additional_contexts',
  'entitlements',
  'cache_to',
  'no_cache_filter',
] as const;

/** One build, which several services may share. */
export interface Recipe extends DockerfileFacts {
  /** The first service that has this build. */
  readonly service: string;
  /** The tags that services run. */
  readonly tags: readonly string[];
  readonly users: readonly BuildUser[];
  /** True if one of them has `pull_policy: build`. */
  readonly isAlwaysBuilt: boolean;
  readonly build: ComposeBuild;
  readonly platform: string | undefined;
  /** True if the project leaves the platform to the cluster. */
  readonly isPlatformChosen?: boolean;
  readonly args: ReadonlyMap<string, string>;
  /** Undefined if it is in a remote context. An inline one has no path. */
  readonly dockerfile:
    | { readonly path: string | undefined; readonly bytes: Uint8Array }
    | undefined;
  readonly secrets: readonly BuildSecret[];
  /** `additional_contexts`, with the images of services in place of their names. */
  readonly contexts: readonly (readonly [name: string, source: string])[];
  /** The images that it is built from. */
  readonly sources: readonly string[];
}

export interface BuildSecret {
  readonly id: string;
  readonly file: string | undefined;
  readonly value: string;
}

/** Returns the project's builds, each after those that it is built from. They must not run if a finding is `refused`. */
export function readRecipes(
  project: ComposeProject,
  builds: readonly ImageBuild[],
  disk: ProjectDisk,
): { readonly recipes: readonly Recipe[]; readonly findings: readonly KeyFinding[] } {
  const findings: KeyFinding[] = [];
  const placeOf = (service: string): Place => new Place(findings, ['services', service, 'build']);
  const byContent = new Map<string, Recipe>();
  for (const one of builds) {
    const place = placeOf(one.service);
    const recipe = readRecipe({ project, builds, disk }, one, place);
    const key = JSON.stringify([one.build, recipe.platform]);
    const first = byContent.get(key) ?? recipe;
    const rival = [...byContent.values()].find((other) => other !== first && makes(other, one.tag));
    if (rival) place.refused(`${rival.service} builds the same image differently: give it another`);
    byContent.set(key, {
      ...first,
      tags: [...new Set([...first.tags, one.tag])],
      users: [...new Set([...first.users, ...recipe.users])],
      isAlwaysBuilt: first.isAlwaysBuilt || recipe.isAlwaysBuilt,
    });
  }
  const waiting = new Set(byContent.values());
  const recipes: Recipe[] = [];
  for (const first of waiting) {
    while (waiting.has(first)) {
      const next = [...waiting].find((recipe) => basesOf(recipe, [...waiting]).length === 0);
      if (next === undefined) placeOf(first.service).refused('the builds depend on each other');
      recipes.push(next ?? first);
      waiting.delete(next ?? first);
    }
  }
  return { recipes, findings };
}

/** The other builds whose images `recipe` uses. */
export function basesOf(recipe: Recipe, all: readonly Recipe[]): readonly Recipe[] {
  return all.filter(
    (other) => other !== recipe && recipe.sources.some((image) => makes(other, image)),
  );
}

/** The recipes with all that they are built from, in the order of `all`. */
export function withBases(recipes: readonly Recipe[], all: readonly Recipe[]): readonly Recipe[] {
  const needed = new Set(recipes);
  for (const recipe of needed) for (const base of basesOf(recipe, all)) needed.add(base);
  return all.filter((recipe) => needed.has(recipe));
}

/** The images that `recipe` uses and no other build makes. */
export function outsideImages(recipe: Recipe, all: readonly Recipe[]): readonly string[] {
  return recipe.sources.filter(
    (image) => !all.some((other) => other !== recipe && makes(other, image)),
  );
}

/** A Dockerfile may choose its bases by `TARGETARCH`. */
export function forPlatform(recipe: Recipe, platform: string): Recipe {
  return {
    ...recipe,
    platform,
    isPlatformChosen: recipe.platform === undefined,
    ...factsOf({ ...recipe, platform }),
  };
}

export function isRemoteContext({ context }: ComposeBuild): boolean {
  return !context.startsWith('/');
}

function makes({ tags, build }: Recipe, image: string): boolean {
  return [...tags, ...(build.tags ?? [])].some((tag) => canonicalTag(tag) === canonicalTag(image));
}

interface Inputs {
  readonly project: ComposeProject;
  readonly builds: readonly ImageBuild[];
  readonly disk: ProjectDisk;
}

function readRecipe({ project, builds, disk }: Inputs, one: ImageBuild, place: Place): Recipe {
  const { service, tag, build } = one;
  place.ignoreOthers(build, handledKeys);
  const { platforms = [] } = build;
  if (platforms.length > 1)
    place.at('platforms').changed('a pushed image has one platform, so only one is built');
  const args = new Map(
    Object.entries(build.args ?? {}).flatMap(([name, value]) =>
      value === null ? [] : [[name, value] as const],
    ),
  );
  const contexts = Object.entries(build.additional_contexts ?? {}).map(([name, source]) => {
    if (!source.startsWith('service:')) return [name, source] as const;
    const base = builds.find((other) => `service:${other.service}` === source);
    if (!base) place.at('additional_contexts', name).refused('it names no service with a build');
    return [name, `docker-image://${base?.tag}`] as const;
  });
  const secrets = (build.secrets ?? []).map(({ source, target }, index) => {
    const { file, environment, content } = project.model.secrets?.[source] ?? {};
    const value = environment === undefined ? content : project.variable(environment);
    if (file === undefined && value === undefined)
      place.at('secrets', index).refused('the secret needs a file, or a variable that is set');
    return { id: target ?? source, file, value: value ?? '' };
  });
  if (/(?<!\\)\\u0000/.test(JSON.stringify([build, secrets])))
    place.refused('a value has a NUL character');
  const dockerfile = readDockerfile(build, disk, place);
  const platform = one.platform ?? (platforms.length === 1 ? platforms[0] : undefined);
  const recipe = { service, tags: [tag], build, platform, args, dockerfile, secrets, contexts };
  const isAlwaysBuilt = project.model.services[service]?.pull_policy === 'build';
  return { ...recipe, ...factsOf(recipe), users: [userOf(project, service)], isAlwaysBuilt };
}

function factsOf({
  dockerfile,
  args,
  platform,
  contexts,
}: Pick<Recipe, 'dockerfile' | 'args' | 'platform' | 'contexts'>): DockerfileFacts {
  const facts = scanDockerfile(asciiOf(dockerfile?.bytes), args, platform);
  const replaced = new Set(contexts.map(([name]) => canonicalTag(name)));
  const images = contexts.flatMap(([, source]) => /^docker-image:\/\/(.+)/.exec(source)?.[1] ?? []);
  const kept = facts.sources.filter((name) => !replaced.has(canonicalTag(name)));
  return { ...facts, sources: [...kept, ...images] };
}

function userOf({ model }: ComposeProject, Name: string): BuildUser {
  const { deploy, volumes = [] } = model.services[Name] ?? {};
  const Volumes = volumes.flatMap(({ source }) =>
    source ? (model.volumes?.[source]?.name ?? source) : [],
  );
  return { Name, Constraints: deploy?.placement?.constraints ?? [], Volumes };
}

function readDockerfile(
  build: ComposeBuild,
  disk: ProjectDisk,
  place: Place,
): Recipe['dockerfile'] {
  const { context, dockerfile = 'Dockerfile', dockerfile_inline: text } = build;
  const inline =
    text === undefined ? undefined : { path: undefined, bytes: new TextEncoder().encode(text) };
  if (isRemoteContext(build)) return inline;
  try {
    const kindOf = (path: string): string | undefined =>
      disk.status(disk.realPath(path) ?? path)?.kind;
    // Docker also accepts the default name in lower case.
    const names = dockerfile === 'Dockerfile' ? [dockerfile, 'dockerfile'] : [dockerfile];
    const paths = names.map((name) => resolvePath(context, name));
    const path = paths.find((one) => kindOf(one) === 'file');
    if (kindOf(context) !== 'directory')
      place.at('context').refused(`${context} is not a directory`);
    else if (inline !== undefined) return inline;
    else if (path === undefined) place.at('dockerfile').refused(`${paths[0]} is not a file`);
    else return { path, bytes: disk.read(path) };
  } catch (error) {
    if (!isShoalError(error)) throw error;
    place.refused(error.message);
  }
  return undefined;
}

/** A comment in another encoding must not stop a build, so this keeps only ASCII. */
function asciiOf(bytes: Uint8Array = new Uint8Array(0)): string {
  return decodeUtf8(bytes.filter((byte) => byte < 0x80));
}
