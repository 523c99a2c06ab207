// What a plan does to the data that a stack's services mount.
import { VolumeLabel } from '../../../common/pure/labels.ts';
import { MountType, type Mount, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { databaseIn } from '../rules/writers.ts';
import { overlaps } from '../../releases/host-paths.ts';
import { otherOwnerOf } from '../../releases/stack-volumes.ts';
import { stackOf } from '../../releases/stack.ts';
import { isJobSpec } from '../../store/job.ts';
import type { Finding, Transition } from './transition.ts';

function mountsOf(spec: ServiceSpec | undefined): readonly Mount[] {
  return spec?.task?.container?.mounts ?? [];
}

function writtenBy(spec: ServiceSpec | undefined): readonly Mount[] {
  return mountsOf(spec).filter(({ type, readOnly }) => type !== MountType.tmpfs && !readOnly);
}

/** True for a named volume, and for a host path that has a home. Other host paths may be the system's. */
function isData(spec: ServiceSpec, { type, source }: Mount): boolean {
  if (type !== MountType.bind) return type === MountType.volume && source !== '';
  const paths = spec.labels.get(VolumeLabel.paths)?.split(',') ?? [];
  return paths.some((path) => overlaps(path.trim(), source));
}

function placeOf({ source, volumeSubpath }: Mount): string {
  return [source || 'an anonymous volume', volumeSubpath].filter(Boolean).join('/');
}

/** Asks before a service finds other data at a path, and names the data that is left behind or is another stack's too. */
export function* hiddenData({ view, stack, services }: Transition): Iterable<Finding> {
  const staying = services.filter(({ action }) => action !== 'remove');
  const mounted = staying.flatMap(({ spec }) => mountsOf(spec).map(({ source }) => source));
  for (const { name, action, spec, before: row } of services) {
    if (action === 'unchanged' || action === 'orphan') continue;
    const warn = (text: string): Finding => ({ effect: 'warn', service: name, text });
    const before = row?.current.spec;
    const mounts = action === 'remove' ? [] : mountsOf(spec);
    for (const old of writtenBy(before)) {
      const { target, source } = old;
      const next = mounts.find((mount) => mount.target === target);
      const wasData = before !== undefined && isData(before, old);
      const isDropped = wasData && action !== 'remove' && !(next && isData(spec, next));
      const database = isDropped ? databaseIn(view, before, old) : undefined;
      if (database !== undefined) {
        const text = `${name} will start without its ${database} data in ${target}, because it no longer mounts ${source} there. That data is not deleted.`;
        yield { effect: 'ask', service: name, id: `mount/${name}/${target}`, text };
      } else if (next && isData(spec, next) && placeOf(next) !== placeOf(old)) {
        const fate = source === '' ? 'is not copied' : 'is kept but not copied';
        const text = `${name} gets ${placeOf(next)} at ${target}, in place of ${placeOf(old)}, whose data ${fate}.`;
        yield { effect: 'ask', service: name, id: `mount/${name}/${target}`, text };
      } else if (wasData && !mounted.some((other) => overlaps(other, source)))
        yield warn(`no service of the project mounts ${source} any more; its data stays`);
    }
    for (const { source, volumeLabels: labels } of mounts) {
      const isNew = !mountsOf(before).some((old) => old.source === source);
      if (!isNew || stackOf({ labels }) !== stack) continue;
      const owner = otherOwnerOf(view, stack, source);
      if (owner !== undefined)
        yield warn(`the volume ${source} also belongs to the stack ${owner}`);
    }
  }
}

/** Names data that an exclusive service begins to write and `other` writes too, as after a database was renamed. */
export function contestedData(
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
  other: ServiceSpec,
): string | undefined {
  const isExclusive = spec.labels.get(VolumeLabel.policy) === 'exclusive';
  if (!isExclusive || isJobSpec(spec) || isJobSpec(other)) return undefined;
  const writes = (writer: ServiceSpec | undefined, mount: Mount): boolean =>
    writtenBy(writer).some((own) => overlaps(placeOf(own), placeOf(mount)));
  return writtenBy(spec).find(
    (mount) => isData(spec, mount) && writes(other, mount) && !writes(before, mount),
  )?.source;
}
