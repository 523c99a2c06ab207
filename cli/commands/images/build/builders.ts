// Runs one build, with the `docker` program or through the Engine API.
import type { ProgressLine } from '../../../../proto/http/docker-responses.ts';
import { buildKitKeys, isRemoteContext, type Recipe } from '../../../compose/build/recipes.ts';
import type { ComposeBuild } from '../../../compose/model.ts';
import { isWithin, type ProjectDisk } from '../../../compose/paths/disk.ts';
import { isSet } from '../../../compose/translate/findings.ts';
import { CliError, type DaemonApi, DaemonError } from '../../context.ts';
import { contextArchive } from './context-archive.ts';
import { jsonLines } from './engine.ts';
import type { DockerHost, DockerRun } from './host.ts';

/** Variables that change what the `docker` program does, so that they cannot carry a build argument to it. */
const dockerSettings =
  /^(?:PATH|HOME|TMPDIR|SSH_AUTH_SOCK|(?:LD|DYLD|BUILDX)_.*|BUILDKIT_(?:HOST|PROGRESS)|DOCKER_(?:HOST|CONTEXT|CONFIG|TLS.*|CERT_PATH|API_VERSION|BUILDKIT|DEFAULT_PLATFORM|CLI_.*|CUSTOM_HEADERS|CONTENT_TRUST.*))$/;

export interface BuildJob {
  readonly recipe: Recipe;
  readonly engine: DaemonApi;
  /** False for the manager's engine. */
  readonly isLocal: boolean;
  /** The tags that the image gets; at least one. */
  readonly tags: readonly string[];
  readonly platform: string | undefined;
  /** A buildx builder outside the engine. */
  readonly builder: string | undefined;
  readonly docker: DockerHost;
  readonly disk: ProjectDisk;
  readonly output: (text: string) => void;
}

/** Resolves to false if the build fails. The reason is then in the output. */
export async function runBuild(job: BuildJob, signal: AbortSignal): Promise<boolean> {
  const { recipe, docker } = job;
  const clash = [...recipe.args.keys()].find((name) => dockerSettings.test(name));
  const keys = buildKitKeys.filter((key) => isSet(recipe.build[key]));
  const needsBuildKit = recipe.needsBuildKit || keys.length > 0;
  if (docker.run !== undefined && clash === undefined) {
    if (job.builder !== undefined) return await docker.run(dockerRun(job), signal);
    if (needsBuildKit || (await isRepeatable(job, docker.run, signal)))
      return await buildByProgram(job, { run: docker.run, needsBuildKit }, signal);
  }
  const remedy =
    docker.run === undefined
      ? 'install the docker program'
      : `rename the argument ${clash}, which is also a setting of the docker program`;
  const isInlineRemote = isRemoteContext(recipe.build) && recipe.dockerfile !== undefined;
  const lost = isInlineRemote ? [...keys, 'dockerfile_inline'] : keys;
  if (lost.length > 0) throw new CliError(`to use ${lost.join(' and ')}, ${remedy}`);
  const isBuilt = await buildByApi(job, signal);
  if (!isBuilt && needsBuildKit) job.output(`The Dockerfile needs BuildKit: ${remedy}.\n`);
  return isBuilt;
}

type RunDocker = NonNullable<DockerHost['run']>;

/**
 * Without buildx, `docker` adds a Dockerfile from outside the context to `.dockerignore` under a random name, which changes every `COPY .`.
 * It also passes over the Dockerfile's own ignore file, and would send files that the build's key does not cover.
 */
async function isRepeatable(
  { recipe, disk }: BuildJob,
  run: RunDocker,
  signal: AbortSignal,
): Promise<boolean> {
  const { build, dockerfile } = recipe;
  if (isRemoteContext(build)) return true;
  const path = dockerfile?.path;
  const isAdded =
    !isWithin(path ?? '', build.context) && disk.status(`${build.context}/.dockerignore`);
  if (!isAdded && !(path && disk.status(`${path}.dockerignore`))) return true;
  const probe = { args: ['buildx', 'version'], env: {}, input: '', through: undefined };
  return await run({ ...probe, output: () => {} }, signal);
}

/** A client before version 23 uses BuildKit only when asked. A later one then refuses to run without buildx, though the classic builder may do. */
async function buildByProgram(
  job: BuildJob,
  { run, needsBuildKit }: { readonly run: RunDocker; readonly needsBuildKit: boolean },
  signal: AbortSignal,
): Promise<boolean> {
  const plain = dockerRun(job);
  if (!needsBuildKit) return await run(plain, signal);
  let start = '';
  const output = (text: string): void => {
    start = (start + text).slice(0, 200);
    job.output(text);
  };
  if (await run({ ...plain, env: { ...plain.env, DOCKER_BUILDKIT: '1' }, output }, signal))
    return true;
  return start.includes('buildx component is missing') && (await run(plain, signal));
}

function flag(name: string, values: readonly (string | undefined)[] = []): string[] {
  return values.flatMap((value) => (value ? `--${name}=${value}` : []));
}

function ulimitsOf({ ulimits = {} }: ComposeBuild): { Name: string; Soft: number; Hard: number }[] {
  return Object.entries(ulimits).map(([Name, limit]) => {
    const { soft = 0, hard = 0 } = typeof limit === 'number' ? { soft: limit, hard: limit } : limit;
    return { Name, Soft: soft, Hard: hard };
  });
}

function hostsOf({ extra_hosts = [] }: ComposeBuild): string[] {
  return extra_hosts.map((host) => host.replace('=', ':'));
}

/** The values of arguments and secrets travel in the environment, which no process list shows. */
function dockerRun(job: BuildJob): DockerRun {
  const { build, args, secrets, contexts, dockerfile } = job.recipe;
  const variableOf = (index: number): string => `SHOAL_BUILD_SECRET_${index}`;
  const csv = (field: string): string => `"${field.replaceAll('"', '""')}"`;
  const options = [
    flag('tag', job.tags),
    flag('file', [dockerfile === undefined ? build.dockerfile : (dockerfile.path ?? '-')]),
    flag('target', [build.target]),
    flag('platform', [job.platform]),
    flag('build-arg', [...args.keys()]),
    flag(
      'label',
      Object.entries(build.labels ?? {}).map((pair) => pair.join('=')),
    ),
    flag('network', [build.network]),
    flag('no-cache', [build.no_cache ? 'true' : '']),
    flag('no-cache-filter', build.no_cache_filter),
    flag('pull', [build.pull ? 'true' : '']),
    flag('cache-from', build.cache_from),
    flag('cache-to', build.cache_to),
    flag('shm-size', [String(build.shm_size ?? '')]),
    flag('add-host', hostsOf(build)),
    flag(
      'ulimit',
      ulimitsOf(build).map(({ Name, Soft, Hard }) => `${Name}=${Soft}:${Hard}`),
    ),
    flag('ssh', build.ssh),
    flag('allow', build.entitlements),
    flag(
      'build-context',
      contexts.map((pair) => pair.join('=')),
    ),
    flag(
      'secret',
      secrets.map(({ id, file: path }, index) =>
        [`id=${id}`, path === undefined ? `env=${variableOf(index)}` : `src=${path}`]
          .map(csv)
          .join(','),
      ),
    ),
  ];
  const env = {
    ...Object.fromEntries(args),
    ...Object.fromEntries(secrets.map(({ value }, index) => [variableOf(index), value])),
    BUILDKIT_PROGRESS: 'plain',
    // An attestation has the time of its build, which would give an unchanged image a new id.
    BUILDX_NO_DEFAULT_ATTESTATIONS: '1',
    // Without it, `docker build` uses the engine's own builder.
    BUILDX_BUILDER: job.builder ?? '',
  };
  const verb = job.builder === undefined ? ['build', '--force-rm'] : ['buildx', 'build', '--load'];
  return {
    args: [...verb, ...options.flat(), '--', build.context],
    env,
    input: build.dockerfile_inline ?? '',
    through: job.isLocal ? undefined : job.engine,
    output: job.output,
  };
}

async function buildByApi(job: BuildJob, signal: AbortSignal): Promise<boolean> {
  const { recipe, engine, docker, output } = job;
  const { build } = recipe;
  const isRemote = isRemoteContext(build);
  const archive = isRemote ? undefined : contextArchive(recipe, job.disk, docker);
  const query = {
    t: job.tags,
    dockerfile: archive?.name ?? build.dockerfile ?? '',
    remote: isRemote ? build.context : '',
    target: build.target ?? '',
    platform: job.platform ?? '',
    buildargs: JSON.stringify(Object.fromEntries(recipe.args)),
    labels: JSON.stringify(build.labels ?? {}),
    networkmode: build.network ?? '',
    nocache: String(build.no_cache === true),
    pull: String(build.pull === true),
    cachefrom: JSON.stringify(build.cache_from ?? []),
    shmsize: String(build.shm_size ?? ''),
    extrahosts: hostsOf(build),
    ulimits: JSON.stringify(ulimitsOf(build)),
    forcerm: '1',
  };
  const request = {
    query,
    headers: { 'X-Registry-Config': docker.logins() },
    upload: archive?.chunks,
    isSlow: true,
  };
  let isBuilt = false;
  try {
    const lines = await engine.stream({ method: 'POST', path: '/build', ...request }, signal);
    for await (const line of jsonLines(lines) as AsyncIterable<ProgressLine>) {
      if (line.error) throw new DaemonError(500, line.error);
      output(line.stream ?? '');
      isBuilt ||= (line.stream ?? '').startsWith('Successfully tagged');
    }
    return isBuilt;
  } catch (error) {
    if (!(error instanceof DaemonError)) throw error;
    output(`${error.detail}\n`);
    return false;
  }
}
