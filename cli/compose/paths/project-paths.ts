import { invalid, isShoalError } from '../../../common/pure/errors.ts';
import type { StackPaths } from '../../../proto/http/stack-paths.ts';
import type { ComposeModel } from '../model.ts';
import { Place, type KeyFinding } from '../translate/findings.ts';
import { pathVolumeName } from '../translate/names.ts';
import type { ProjectFacts } from '../translate/scope.ts';
import { classifyPath, fileLike, lostData, type Classified, type PathClass } from './classify.ts';
import { isWithin, type ProjectDisk } from './disk.ts';
import { findDatabase } from './find-database.ts';
import { packTree, type PackedTree, type PackOptions } from './pack.ts';
import { checkLocalEdits } from './local-edits.ts';
import { reportMacData, withMacOwners } from './mac-owners.ts';
import { PathMemory, type PathScope } from './memory.ts';
import { nestedUses, withAddedMounts } from './nesting.ts';
import { dataOwner, withFirstOwner } from './owners.ts';
import { dataAround, mountsOf, rootOf, type MountedPath } from './path-mounts.ts';
import { isWriter, projectUses, type ProjectSource, type Use } from './uses.ts';

/** A file or directory of the project that services mount. */
export interface ProjectPath extends MountedPath {
  /** Replaces `tree` for data that is too large for one. The directories `leftOut` below it have their own volumes. */
  readonly large?: { readonly directory: string; readonly leftOut: readonly string[] } | undefined;
}

export interface ProjectPaths {
  readonly paths: readonly ProjectPath[];
  /** The classes for the stack to remember, those of earlier releases included. */
  readonly classes: Readonly<Record<string, string>>;
  readonly states: PathMemory['states'];
  /** The model to translate, with the mounts that nested paths add. */
  readonly model: ComposeModel;
  readonly findings: readonly KeyFinding[];
  readonly projectMount: ProjectFacts['projectMount'];
}

/** Classifies and packs the paths of the project that its services mount. `remembered` comes from the stack. */
export function readProjectPaths(
  project: ProjectSource,
  disk: ProjectDisk,
  remembered: Readonly<Record<string, string>>,
  cluster?: StackPaths,
): ProjectPaths {
  const findings: KeyFinding[] = [];
  const memory = new PathMemory(project, remembered, cluster);
  const uses = projectUses(project, new Place(findings));
  const reading: Reading = { project, disk, memory, uses, classified: new Map() };
  const attempt = (source: string, step: () => void): void => {
    try {
      step();
    } catch (error) {
      if (!isShoalError(error)) throw error;
      usesOf(reading, source)[0]?.place.refused(`${memory.shown(source)}: ${error.message}`);
    }
  };
  const sources = sourcesOf(reading);
  for (const source of sources) attempt(source, () => classify(reading, source));
  const paths = new Map<string, ProjectPath>();
  for (const [source, one] of reading.classified)
    attempt(source, () => void paths.set(source, readPath(reading, source, one)));
  const owners = new Map<string, string | undefined>();
  for (const source of sources) {
    const root = rootOf(paths, source);
    const { pathClass = 'config' } = paths.get(root) ?? {};
    const data = { source, root, isUploaded: pathClass === 'data' };
    if (pathClass !== 'config')
      attempt(
        source,
        () => void owners.set(source, dataOwner(reading, data, usesOf(reading, source))),
      );
  }

  const kept = Object.entries(remembered).filter(([, one]) => one !== lostData);
  const classes = { ...Object.fromEntries(kept), ...classesOf([...paths.values()], remembered) };
  return {
    paths: [...paths.values()],
    classes,
    states: memory.states,
    model: withAddedMounts(project.model, uses),
    findings,
    projectMount: mountsOf(project.model, uses, paths, owners),
  };
}

interface Reading extends PathScope {
  readonly uses: Use[];
  readonly classified: Map<string, Classified>;
}

function usesOf({ uses }: Reading, source: string): Use[] {
  return uses.filter((use) => use.source === source);
}

/** Gives a path a class, unless it is a subdirectory in the volume of the data around it. */
function classify(reading: Reading, source: string): void {
  const { project, disk, memory, uses, classified } = reading;
  const own = usesOf(reading, source);
  const real = realSource(project, disk, source);
  const declared = own.find((use) => use.declared)?.declared;
  const remembered = memory.classOf(source);
  const isFile = real !== undefined && disk.status(real)?.kind === 'file';
  const around = dataAround(classified, source);
  if (around !== undefined && !isFile && (declared ?? remembered) === undefined) {
    if (memory.cluster?.Subpaths !== false) return;
    // A file that a container has yet to create cannot have its own volume.
    if (memory.classOf(around) !== undefined || (real === undefined && fileLike.test(source))) {
      own[0]?.place.changed(
        `${memory.shown(source)} lies in the volume of ${memory.shown(around)}, so its node needs Docker Engine 26`,
      );
      return;
    }
  }
  uses.push(...nestedUses(reading, source, uses));
  const isUnwritten =
    project.writtenSources?.some((path) => isWithin(path, source)) !== true &&
    !uses.some((use) => isWriter(use) && isWithin(use.source, source)) &&
    !memory.isFilled(source);
  const facts = { real, shown: memory.shown(source), declared, remembered, isUnwritten };
  const isWritten = own.some(isWriter) || (around !== undefined && !isUnwritten);
  const one = classifyPath(disk, { ...facts, isWritten });
  // A part of data is data, whether or not the engines can mount it from the same volume.
  const outer =
    isFile || (declared ?? remembered) !== undefined ? undefined : classified.get(around ?? '');
  classified.set(
    source,
    outer && one.pathClass !== 'empty' && real
      ? { pathClass: outer.pathClass, reason: 'it lies in data' }
      : one,
  );
}

function readPath(reading: Reading, source: string, one: Classified): ProjectPath {
  const { project, disk, memory, classified } = reading;
  const uses = usesOf(reading, source);
  const path = memory.shown(source);
  const hasVolume = one.pathClass !== 'config' || uses.some(isWriter);
  const tree = treeOf(reading, source, one.pathClass, hasVolume);
  if (one.pathClass === 'data') reportMacData(reading, { source, uses, isData: true }, !tree);
  const ofGlobal = uses.find(({ service }) =>
    project.model.services[service]?.deploy?.mode?.startsWith('global'),
  );
  if (one.pathClass === 'data')
    ofGlobal?.place.changed(
      `${path} is uploaded only to the nodes that start first, and is empty on the others; to give every node the files, set x-shoal.mounts to { ${path}: config }`,
    );
  if (tree?.isFile === true && disk.status(`${source}-wal`)?.size)
    uses[0]?.place.changed(
      `${path} is shipped without the commits in ${path}-wal: first run "PRAGMA wal_checkpoint(TRUNCATE)" on it`,
    );
  if (tree?.skipped.length)
    uses[0]?.place.changed(`${path}: sockets, pipes and devices are left out`);
  if (one.pathClass !== 'config') {
    const isLeftOut = (below: string): boolean => classified.has(source + below);
    const inside = reading.uses.filter((use) => rootOf(classified, use.source) === source);
    checkLocalEdits(reading, { source, isUploaded: one.pathClass === 'data', isLeftOut }, [
      ...uses,
      ...inside,
    ]);
  }
  const other = memory.cluster?.Others.find(({ Path }) => mayBeSame(reading, source, Path));
  if (other !== undefined)
    uses[0]?.place.changed(
      `the stack ${other.Stack} has its own copy of ${other.Path}; to share ${path} with it, mount an external volume in both`,
    );
  return {
    ...one,
    path,
    database: hasVolume ? findDatabase(disk, source) : undefined,
    services: [...new Set(uses.map(({ service }) => service))],
    volume: hasVolume ? pathVolumeName(project.model.name, path) : undefined,
    tree,
    large: one.pathClass === 'data' && !tree ? largeData(disk, source, classified) : undefined,
  };
}

/** The cluster does not know another project's directory, so only the ends of the paths are compared. */
function mayBeSame({ memory }: Reading, source: string, other: string): boolean {
  const end = other.replace(/^\.\.?(?:\/\.\.)*/, '');
  const path = memory.shown(source);
  const canMeet = path.startsWith('../') || (other.startsWith('../') && end.length >= path.length);
  return canMeet && end !== '' && source.endsWith(end);
}

function treeOf(
  reading: Reading,
  source: string,
  pathClass: PathClass,
  keepsOwners: boolean,
): PackedTree | undefined {
  const { disk, memory, classified } = reading;
  const isLeftOut = (path: string): boolean =>
    (pathClass === 'config' && path === '.git') ||
    (classified.get(`${source}/${path}`)?.pathClass ?? 'config') !== 'config';
  const options = { keepsOwners, isLeftOut };
  const deployed = memory.cluster?.Trees ?? [];
  // A stored tree of read-only files from before 0.4.0 has no owners. Those files keep their hash until they change.
  if (
    !keepsOwners &&
    (memory.get(source, 'checkout') ?? memory.get(source, 'system')) === undefined &&
    deployed.length > 0
  ) {
    const older = packPath(disk, source, pathClass, options);
    if (deployed.includes(older?.hash ?? '')) return older;
  }
  const uses = usesOf(reading, source);
  const owned =
    withMacOwners(reading, { source, uses, isData: pathClass !== 'config' }) ??
    withFirstOwner(reading, source, uses);
  return packPath(owned, source, pathClass, { ...options, keepsExecutors: true });
}

/**
 * The paths to classify, each after those around it. What an earlier release wrote to a path is in
 * the volume of the data around it, also if that is no longer mounted.
 */
function sourcesOf({ uses, memory, disk }: Reading): string[] {
  const classOf = (path: string): string | undefined => memory.classOf(path);
  const sources = uses.flatMap(({ source, declared }) => {
    const around = parentsOf(source).findLast((parent) => classOf(parent) === 'data');
    return (declared ?? classOf(source)) === undefined && around ? [around, source] : [source];
  });
  // A directory keeps showing a nested volume that no service mounts by itself any more.
  const nested = sources.flatMap((source) =>
    memory
      .below(source)
      .filter((path) => memory.get(path, `in ${memory.shown(source)}`) === 'shown')
      .filter((path) => classOf(path) === 'data' || disk.realPath(path) !== undefined),
  );
  return [...new Set([...sources, ...nested])].sort();
}

/** Outermost first. */
function parentsOf(path: string): string[] {
  return [...path.matchAll(/(?<=.)\//g)].map(({ index }) => path.slice(0, index));
}

/** Read-only configuration is remembered only in place of data: nothing of it is kept on a node. */
function classesOf(
  paths: readonly ProjectPath[],
  remembered: ProjectPaths['classes'],
): Record<string, string> {
  return Object.fromEntries(
    paths.flatMap(({ path, pathClass, volume }) =>
      volume === undefined && remembered[path] !== 'data'
        ? []
        : [[path, pathClass === 'config' ? 'config' : 'data']],
    ),
  );
}

/** A link in a repository must not make a deploy upload the user's other files. */
function realSource(
  { directory }: ProjectSource,
  disk: ProjectDisk,
  source: string,
): string | undefined {
  const real = disk.realPath(source);
  const isInside =
    real === undefined ||
    !isWithin(source, directory) ||
    isWithin(real, disk.realPath(directory) ?? directory);
  if (isInside) return real;
  throw invalid('it is a link that leads out of the project: mount its target instead');
}

function packPath(
  disk: ProjectDisk,
  source: string,
  pathClass: PathClass,
  options: PackOptions,
): PackedTree | undefined {
  if (pathClass === 'empty') return undefined;
  const real = disk.realPath(source) ?? source;
  const isLive = ['', '/pgdata', '/data'].some(
    (below) =>
      disk.status(real)?.kind === 'directory' &&
      disk.status(`${real}${below}/postmaster.pid`) !== undefined,
  );
  if (pathClass === 'data' && isLive)
    throw invalid(
      'PostgreSQL runs in it or was not shut down: start it, then stop it with docker compose stop',
    );
  try {
    return packTree(disk, real, options);
  } catch (error) {
    if (pathClass === 'data' && isShoalError(error, 'limitExceeded')) return undefined;
    throw error;
  }
}

function largeData(
  disk: ProjectDisk,
  source: string,
  classified: ReadonlyMap<string, Classified>,
): ProjectPath['large'] {
  const leftOut = [...classified]
    .filter(([other, { pathClass }]) => pathClass !== 'config' && other.startsWith(`${source}/`))
    .map(([other]) => other.slice(source.length + 1));
  return { directory: disk.realPath(source) ?? source, leftOut };
}
