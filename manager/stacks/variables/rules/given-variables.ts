// The names of the variables that gave a service a value.
import { hasValue } from '../../../../common/pure/stacks/variables.ts';
import {
  newGivenVariable,
  ReleaseState,
  type DataMount,
  type GivenVariable,
  type VariableRecord,
} from '../../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../../proto/gen/specs.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { isMember, partsOf, serviceOfPart } from '../../rules/stack.ts';

export function environmentOf({ task }: ServiceSpec): ReadonlyMap<string, string> {
  const pairs = task?.container?.env.map((line) => line.split(/=(.*)/s));
  return new Map(pairs?.map(([name = '', value = '']) => [name, value]));
}

export function givenTo(spec: ServiceSpec, record: VariableRecord): GivenVariable[] {
  const read = [...record.digests].flatMap(([name, digest]) => (hasValue(digest) ? { name } : []));
  const passed = [...environmentOf(spec)].flatMap(([name, value]) => {
    const file = record.files.get(name) ?? (record.stored.includes(name) ? '.env' : '');
    return value && file ? { name, file } : [];
  });
  return [...read, ...passed].map((one) => newGivenVariable(one));
}

/** Those of the stack's services. Earlier ones stay while a service is down or has left data, unless the user gives them up. */
export function givenToStack(
  view: StoreView,
  { releases, memory }: StackRow,
  mounts: readonly DataMount[],
): GivenVariable[] {
  if (mounts.length === 0) return [];
  const applied = releases.history.filter(
    (one) =>
      one.state !== ReleaseState.releaseRolledBack && !one.isRemoved && !one.isCheckpointOnly,
  );
  const live = new Map<string, GivenVariable[]>();
  for (const part of applied.flatMap((one) => partsOf(view, one)).toReversed()) {
    const spec = serviceOfPart(view, part)?.current.spec;
    if (spec && part.variables && !live.has(spec.name))
      live.set(spec.name, givenTo(spec, part.variables));
  }
  const members = applied.slice(-1).flatMap((one) => partsOf(view, one).filter(isMember));
  const isWhole = members.every((part) => serviceOfPart(view, part));
  const earlier =
    isWhole && mounts.every(({ service }) => live.has(service)) ? [] : memory.data?.variables;
  const kept = earlier?.filter(({ name }) => !releases.answers.includes(`unset/${name}`)) ?? [];
  const all = [...live.values(), kept].flat();
  return [...new Map(all.map((one) => [`${one.name}=${one.file}`, one])).values()];
}
