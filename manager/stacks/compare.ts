// Finds two specs of a service, among those of its stack's releases and its own.
import type { SpecComparison, SpecRange } from '../../proto/ports/stack-api.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { Table } from '../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { isMember, keptReleases, partsOf, stackOf } from './rules/stack.ts';
import type { ServiceRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { shownChanges } from './plan/service.ts';

type Version = readonly [name: string, spec: ServiceSpec];

/** @throws ShoalError `notFound` if the service has no such version */
export function compareSpecs(
  view: StoreView,
  { current, previous, earlier }: ServiceRow,
  range: SpecRange,
): SpecComparison {
  const released = releasedSpecs(view, current.spec);
  const specs = new Map(released);
  const former = earlier && earlier.version !== current.version ? earlier : previous;
  if (former !== undefined) specs.set('previous', former.spec);
  specs.set('current', current.spec);
  const versions = [...specs.keys()];
  const specOf = (version: string): ServiceSpec => {
    const spec = specs.get(version);
    if (spec !== undefined) return spec;
    const message = `the service ${current.spec.name} has no version ${JSON.stringify(version.slice(0, 32))}; it has ${versions.join(', ')}`;
    throw new ShoalError('notFound', message);
  };
  const latest = latestChange(released, current.spec) ?? versions.slice(-2);
  const { from = latest[0] ?? 'current', to = latest[1] ?? 'current' } = range;
  const before = specOf(from);
  const after = specOf(to);
  return { versions, from, to, before, after, summary: shownChanges(before, after) };
}

/** Finds the service in a release by its name, because a change of the mode gives it another id. */
function releasedSpecs(view: StoreView, spec: ServiceSpec): readonly Version[] {
  const stack = view.row(Table.stacks, stackOf(spec));
  return (stack === undefined ? [] : keptReleases(stack.releases)).flatMap((release) => {
    const part = partsOf(view, release).find(
      (one) => isMember(one) && one.spec.service?.name === spec.name,
    );
    return part?.spec.service ? [[String(release.number), part.spec.service] as const] : [];
  });
}

/** The last two neighbours that differ, among the releases and the current spec. */
function latestChange(
  released: readonly Version[],
  current: ServiceSpec,
): readonly string[] | undefined {
  let name = 'current';
  let spec = current;
  for (const [olderName, older] of released.toReversed()) {
    if (shownChanges(older, spec).length > 0) return [olderName, name];
    [name, spec] = [olderName, older];
  }
  return undefined;
}
