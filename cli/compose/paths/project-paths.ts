import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { filesLabel } from '../../../common/pure/labels.ts';
import { formatTreeReference } from '../../../common/pure/tree-mounts.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { ComposeModel, ComposeMount } from '../model.ts';
import { Place, type Finding } from '../translate/findings.ts';
import { literal, pathVolumeName } from '../translate/names.ts';
import type { ProjectFacts, ProjectMount } from '../translate/scope.ts';
import {
  classifyPath,
  lostData,
  mayHoldData,
  type Classified,
  type PathClass,
} from './classify.ts';
import { isWithin, relativePath, type ProjectDisk } from './disk.ts';
import { findDatabase } from './find-database.ts';
import { packTree, type PackedTree, type PackOptions } from './pack.ts';
import { projectUses, type ProjectSource, type Use } from './uses.ts';

/** A file or directory of the project that services mount. */
export interface ProjectPath extends Classified {
  /** Such as `./data`. */
  readonly path: string;
  readonly services: readonly string[];
  /** The volume that holds the data, or the writable copy of the configuration. */
  readonly volume: string | undefined;
  /** The known database whose files it holds. */
  readonly database?: string | undefined;
  /** The configuration to ship, or the data to upload once the user has agreed. */
  readonly tree: PackedTree | undefined;
  /** Replaces `tree` for data that is too large for one. The directories `leftOut` below it have their own volumes. */
  readonly large?: { readonly directory: string; readonly leftOut: readonly string[] } | undefined;
}

export interface ProjectPaths {
  readonly paths: readonly ProjectPath[];
  /** The classes for the stack to remember, those of earlier releases included. */
  readonly classes: Readonly<Record<string, string>>;
  readonly findings: readonly Finding[];
  readonly projectMount: ProjectFacts['projectMount'];
}

/** Classifies and packs the paths of the project that its services mount. `remembered` comes from the stack. */
export function readProjectPaths(
  project: ProjectSource,
  disk: ProjectDisk,
  remembered: Readonly<Record<string, string>>,
): ProjectPaths {
  const findings: Finding[] = [];
  const uses = projectUses(project, new Place(findings));
  const classified = new Map<string, Classified>();
  const usesOf = (source: string): Use[] => uses.filter((use) => use.source === source);
  const isWritten = (source: string): boolean =>
    usesOf(source).some(({ mount }) => mount.read_only !== true);
  const shown = (source: string): string => relativePath(source, project.directory);
  const attempt = (source: string, step: () => void): void => {
    try {
      step();
    } catch (error) {
      if (!isShoalError(error)) throw error;
      usesOf(source)[0]?.place.refused(`${shown(source)}: ${error.message}`);
    }
  };

  for (const source of sourcesOf(uses, (path) => remembered[shown(path)])) {
    attempt(source, () => {
      const real = realSource(project, disk, source);
      const declared = usesOf(source).find((use) => use.declared)?.declared;
      const before = remembered[shown(source)];
      const isFile = real !== undefined && disk.status(real)?.kind === 'file';
      const around = dataAround(classified, source);
      if (around !== undefined && !isFile && (declared ?? before) === undefined) return;
      if (around !== undefined && usesOf(around).length > 0)
        usesOf(source)[0]?.place.changed(
          `${shown(source)} is kept apart from ${shown(around)}: a mount of ${shown(around)} does not show its files`,
        );
      const facts = { real, shown: shown(source), declared, remembered: before };
      classified.set(source, classifyPath(disk, { ...facts, isWritten: isWritten(source) }));
    });
  }

  const paths = new Map<string, ProjectPath>();
  for (const [source, one] of classified) {
    attempt(source, () => {
      const isLeftOut = (path: string): boolean =>
        (one.pathClass === 'config' && path === '.git') ||
        (classified.get(`${source}/${path}`)?.pathClass ?? 'config') !== 'config';
      const hasVolume = one.pathClass !== 'config' || isWritten(source);
      const tree = packPath(disk, source, one.pathClass, { keepsOwners: hasVolume, isLeftOut });
      if (tree?.skipped.length)
        usesOf(source)[0]?.place.changed(
          `${shown(source)}: sockets, pipes and devices are left out`,
        );
      paths.set(source, {
        ...one,
        path: shown(source),
        database: hasVolume ? findDatabase(disk, source) : undefined,
        services: [...new Set(usesOf(source).map(({ service }) => service))],
        volume: hasVolume ? pathVolumeName(project.model.name, shown(source)) : undefined,
        tree,
        large: one.pathClass === 'data' && !tree ? largeData(disk, source, classified) : undefined,
      });
    });
  }

  const kept = Object.entries(remembered).filter(([, one]) => one !== lostData);
  const classes = { ...Object.fromEntries(kept), ...classesOf([...paths.values()]) };
  return {
    paths: [...paths.values()],
    classes,
    findings,
    projectMount: mountsOf(project.model, uses, paths),
  };
}

/**
 * The paths to classify, each after those around it. What an earlier release wrote to a path is in
 * the volume of the data around it, also if that is no longer mounted.
 */
function sourcesOf(uses: readonly Use[], classOf: (path: string) => string | undefined): string[] {
  const sources = uses.flatMap(({ source, declared }) => {
    const around = parentsOf(source).findLast((parent) => classOf(parent) === 'data');
    return (declared ?? classOf(source)) === undefined && around ? [around, source] : [source];
  });
  return [...new Set(sources)].sort();
}

/** Outermost first. */
function parentsOf(path: string): string[] {
  return [...path.matchAll(/(?<=.)\//g)].map(({ index }) => path.slice(0, index));
}

/** Read-only configuration is not remembered: nothing of it is kept on a node. */
function classesOf(paths: readonly ProjectPath[]): Record<string, string> {
  return Object.fromEntries(
    paths.flatMap(({ path, pathClass, volume }) =>
      volume === undefined ? [] : [[path, pathClass === 'config' ? 'config' : 'data']],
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
  throw new ShoalError(
    'invalidArgument',
    'it is a link that leads out of the project: mount its target instead',
  );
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
    throw new ShoalError(
      'invalidArgument',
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

function mountsOf(
  model: ComposeModel,
  uses: readonly Use[],
  paths: ReadonlyMap<string, ProjectPath>,
): ProjectFacts['projectMount'] {
  return (service, mount) => {
    const source = uses.find((use) => use.mount === mount)?.source;
    if (source === undefined) return undefined;
    const root = paths.has(source) ? source : (dataAround(paths, source) ?? source);
    const path = paths.get(root);
    // A path without a class has been refused.
    return path
      ? mountOf(model, service, mount, path, source.slice(root.length + 1))
      : { hasHome: false };
  };
}

/** The innermost data directory that a path lies in. Services that mount either must see the same files. */
function dataAround(paths: ReadonlyMap<string, Classified>, source: string): string | undefined {
  return [...paths].findLast(
    ([other, { pathClass }]) => pathClass !== 'config' && isWithin(source, other),
  )?.[0];
}

function mountOf(
  { name: stack, services }: ComposeModel,
  service: string,
  { target, read_only: ReadOnly }: ComposeMount,
  { path, pathClass, volume, tree, database: Name }: ProjectPath,
  subpath: string,
): ProjectMount {
  const mount = {
    Type: 'volume',
    Source: volume,
    Target: literal(target),
    ReadOnly,
    // Unlike a volume, a bind mount hides what the image has at the target.
    VolumeOptions: {
      NoCopy: true,
      Subpath: subpath || undefined,
      Labels: { [stackNamespaceLabel]: stack },
    },
  };
  const database = Name && volume && subpath === '' ? { Volume: volume, Name } : undefined;
  if (pathClass !== 'config') return { mount, hasHome: true, database };
  const entry = formatTreeReference({
    hash: tree?.hash ?? '',
    target,
    writable: volume !== undefined,
  });
  const labels = { [filesLabel]: entry };
  if (volume === undefined) return { labels, hasHome: false };
  const { scale = 1, deploy = {} } = services[service] ?? {};
  const hasHome = (deploy.replicas ?? scale) <= 1;
  const isData = mayHoldData(path, tree?.isFile === true, target);
  return {
    mount,
    labels,
    hasHome,
    hasData: hasHome && isData,
    dataCopy: isData ? volume : undefined,
    database,
  };
}
