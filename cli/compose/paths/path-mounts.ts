// The mounts and labels that stand for a project's paths in a service's spec.
import { filesLabel, ownersLabel } from '../../../common/pure/labels/labels.ts';
import { formatMountOwner, rootTarget } from '../../../common/pure/volumes/mount-owners.ts';
import { formatTreeReference } from '../../../common/pure/stacks/tree-mounts.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { ComposeModel } from '../model.ts';
import { literal } from '../translate/names.ts';
import type { ProjectFacts, ProjectMount } from '../translate/scope.ts';
import { mayHoldData, type Classified } from './classify.ts';
import { isWithin } from './disk.ts';
import { fitOneNode, replicasOf } from './nesting.ts';
import type { PackedTree } from './pack.ts';
import type { Use } from './uses.ts';

export interface MountedPath extends Classified {
  /** Such as `./data`. */
  readonly path: string;
  readonly services: readonly string[];
  /** The volume that holds the data, or the writable copy of the configuration. */
  readonly volume: string | undefined;
  /** The known database whose files it holds. */
  readonly database?: string | undefined;
  /** The configuration to ship, or the data to upload once the user has agreed. */
  readonly tree: PackedTree | undefined;
}

/** `owners` has the ownerships of empty data directories. */
export function mountsOf(
  model: ComposeModel,
  uses: readonly Use[],
  paths: ReadonlyMap<string, MountedPath>,
  owners: ReadonlyMap<string, string | undefined>,
): ProjectFacts['projectMount'] {
  return (service, mount) => {
    const use = uses.find((one) => one.mount === mount);
    if (use === undefined) return undefined;
    const { source } = use;
    const root = rootOf(paths, source);
    const path = paths.get(root);
    // A path without a class has been refused.
    if (path === undefined) return { hasHome: false };
    const isShared =
      path.services.length > 1 &&
      fitOneNode(
        model,
        uses.filter((one) => one.source === source),
      );
    const own = mountOf(model, { ...use, service }, path, {
      subpath: source.slice(root.length + 1),
      isShared,
    });
    const targets = new Map([
      [root, rootTarget(path.volume ?? '')],
      [source, mount.target],
    ]);
    const entries = [...targets].flatMap(([directory, target]) => {
      const owner = owners.get(directory);
      return owner === undefined ? [] : formatMountOwner(owner, target);
    });
    return entries.length === 0 ? own : { ...own, labels: { [ownersLabel]: entries.join(',') } };
  };
}

/** The path whose volume or tree holds `source`. */
export function rootOf(paths: ReadonlyMap<string, Classified>, source: string): string {
  return paths.has(source) ? source : (dataAround(paths, source) ?? source);
}

/** The innermost data directory that a path lies in. Services that mount either must see the same files. */
export function dataAround(
  paths: ReadonlyMap<string, Classified>,
  source: string,
): string | undefined {
  return [...paths].findLast(
    ([other, { pathClass }]) => pathClass !== 'config' && isWithin(source, other),
  )?.[0];
}

function mountOf(
  { name: stack, services }: ComposeModel,
  { service, mount: { target, read_only: ReadOnly } }: Use,
  { path, pathClass, volume, tree, database: Name }: MountedPath,
  { subpath, isShared }: { subpath: string; isShared: boolean },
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
  const hasHome = replicasOf(services[service]) <= 1;
  const isData = mayHoldData(path, tree?.isFile === true, target);
  return {
    mount,
    labels,
    hasHome,
    hasData: hasHome && isData,
    dataCopy: isData || isShared ? volume : undefined,
    database,
  };
}
