// A path inside another mounted path has its own volume, which the services of the outer path mount too.
import { cleanTarget } from '../../../common/pure/stacks/tree-mounts.ts';
import type { ComposeModel, ComposeService } from '../model.ts';
import { isWithin } from './disk.ts';
import { findDatabase } from './find-database.ts';
import type { PathScope } from './memory.ts';
import { isWriter, type Use } from './uses.ts';

/**
 * Returns the mounts to add so that the services that mount a directory around `source` share it, and reports those that cannot.
 * `uses` has the mounts that were added for the paths around it.
 */
export function nestedUses(scope: PathScope, source: string, uses: readonly Use[]): Use[] {
  const { project, memory } = scope;
  const inner = uses.filter((use) => use.source === source);
  const around = uses
    .filter((use) => source.startsWith(`${use.source}/`))
    .map((outer) => ({
      outer,
      target: cleanTarget(outer.mount.target + source.slice(outer.source.length)),
    }))
    .filter(({ outer, target }) => !isCovered(project.model, uses, outer, target));
  const all = [...inner, ...around.map(({ outer }) => outer)];
  return [...Map.groupBy(around, ({ outer }) => outer.source)].flatMap(([parent, group]) => {
    const fact = `in ${memory.shown(parent)}` as const;
    if (memory.get(source, fact) !== 'shown') {
      if (inner.length === 0 || !all.some(isWriter)) return [];
      const why = whyApart(
        scope,
        { source, parent },
        inner,
        group.map(({ outer }) => outer),
      );
      if (why === deployedApart) memory.set(source, fact, 'apart');
      if (why !== undefined) {
        inner[0]?.place.changed(
          `${memory.shown(source)} is kept apart from ${memory.shown(parent)}, because ${why}: a write through one mount does not show in the other`,
        );
        return [];
      }
      memory.set(source, fact, 'shown');
      const writer = group.find(({ outer }) => isWriter(outer));
      writer?.outer.place.changed(
        `${writer.target} is a mount of its own, so removing it fails, and so does a rename or a hard link across it`,
      );
    }
    return group.map(({ outer, target }) => ({
      ...outer,
      source,
      mount: { type: 'bind', source, target, read_only: !isWriter(outer) },
      declared: undefined,
      isAdded: true,
    }));
  });
}

/** The model with the mounts that `nestedUses` has added. */
export function withAddedMounts(model: ComposeModel, uses: readonly Use[]): ComposeModel {
  const services = { ...model.services };
  for (const { service: name, mount } of uses.filter(({ isAdded }) => isAdded === true))
    services[name] = { ...services[name], volumes: [...(services[name]?.volumes ?? []), mount] };
  return { ...model, services };
}

/** False if the project's own placement may keep the services' tasks on different nodes. */
export function fitOneNode(model: ComposeModel, uses: readonly Use[]): boolean {
  const deploys = uses.map(({ service }) => model.services[service]?.deploy ?? {});
  const constraints = deploys.map(
    ({ placement }) => placement?.constraints?.toSorted().join() ?? '',
  );
  return (
    new Set(constraints.filter(Boolean)).size <= 1 &&
    !deploys.some(
      ({ mode = '', placement }) =>
        mode.startsWith('global') || Boolean(placement?.max_replicas_per_node),
    )
  );
}

export function replicasOf({ scale = 1, deploy }: ComposeService = {}): number {
  return deploy?.replicas ?? scale;
}

const deployedApart = 'they were deployed with separate data';

function whyApart(
  { project: { model }, disk, memory }: PathScope,
  { source, parent }: { source: string; parent: string },
  inner: readonly Use[],
  outer: readonly Use[],
): string | undefined {
  const real = disk.realPath(source);
  if (real !== undefined && real !== `${disk.realPath(parent)}${source.slice(parent.length)}`)
    return 'a link leads to it';
  // A mounted file cannot be replaced, which is how most programs would write it.
  if (real !== undefined && disk.status(real)?.kind === 'file' && !inner.some(isWriter))
    return 'it is a single read-only file';
  const isOlder =
    memory.classOf(source) !== undefined && memory.get(source, 'checkout') === undefined;
  // A node reports new data with a delay, so any deployed volume may have files that the mount would hide.
  if (
    isOlder ||
    memory.classOf(parent) !== undefined ||
    memory.get(source, `in ${memory.shown(parent)}`) === 'apart'
  )
    return deployedApart;
  if (!fitOneNode(model, [...inner, ...outer])) return 'their services are placed differently';
  const hasReplicas = outer.some(
    (use) => isWriter(use) && replicasOf(model.services[use.service]) > 1,
  );
  const mayBeDatabase = (): boolean =>
    inner.some(({ mount }) => /^\/(?:var\/lib|data|bitnami)(?:\/|$)/.test(mount.target)) ||
    findDatabase(disk, source) !== undefined;
  return hasReplicas && mayBeDatabase() ? 'replicas must not write to a database' : undefined;
}

/** True if another mount of the service hides `target` in the mount `outer`. */
function isCovered(model: ComposeModel, uses: readonly Use[], outer: Use, target: string): boolean {
  const { volumes = [], tmpfs = [] } = model.services[outer.service] ?? {};
  const added = uses.filter(({ service }) => service === outer.service).map(({ mount }) => mount);
  return [
    ...[...volumes, ...added].map((mount) => mount.target),
    ...tmpfs.map((text) => text.replace(/:.*/s, '')),
  ]
    .map(cleanTarget)
    .some(
      (other) => other.startsWith(`${cleanTarget(outer.mount.target)}/`) && isWithin(target, other),
    );
}
