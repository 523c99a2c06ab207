// The volumes that a stack token may mount or fill.
import { ShoalError } from '../../../common/pure/errors.ts';
import { isGranted, isInScope, type StackScope } from '../../../common/pure/access/stack-scope.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { MountType, type ServiceSpec } from '../../../proto/gen/specs.ts';
import {
  declaredVolumes,
  ownsVolume,
  stacksOfVolume,
  storedSpecs,
} from '../../stacks/plan/rules/owners.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { copiesOf } from '../../volumes/rules/copies.ts';
import { pendingSeed } from '../../volumes/rules/file-trees.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { isNameOfStack, serviceOfImageVolume } from './stack-names.ts';
import { unlessGranted, type Limit, type Refusal } from './refusal.ts';

export function namedVolumes({ task }: ServiceSpec): readonly string[] {
  const mounts = task?.container?.mounts ?? [];
  return mounts.flatMap(({ type, source }) =>
    type === MountType.volume && source !== '' ? source : [],
  );
}

/** @param isDeclared false for an external volume */
export function volumeRefusals(limit: Limit, name: string, isDeclared: boolean): Refusal[] {
  const { view, scope, stack } = limit;
  const key = 'volumes';
  if (name.includes('{{')) {
    const text = `a template can turn ${name} into the name of another stack's volume`;
    return unlessGranted(limit, 'volume', `${fixedStart(name)}*`, { key, text });
  }
  if (ownsVolume(view, scope, name) || (isDeclared && isNewVolume(limit, name))) return [];
  if (!isGranted(scope, 'volume', name)) return [foreignVolume(name)];
  const owners = stacksOfVolume(view, name);
  if (!isDeclared || owners.length === 0 || owners.includes(stack)) return [];
  return [
    {
      key,
      text: `the granted volume ${name} cannot become this stack's own: declare it as external`,
    },
  ];
}

export function foreignVolume(name: string): Refusal {
  return {
    key: 'volumes',
    text: `the volume ${name} is not this stack's`,
    grant: `volume:${name}`,
  };
}

/** A template can remove the white space before it. */
function fixedStart(template: string): string {
  return template.slice(0, template.indexOf('{{')).trimEnd();
}

/** True if the name is the stack's to give, and nobody else has a claim on it or data under it. */
function isNewVolume(limit: Limit, name: string): boolean {
  const { view, scope, stack } = limit;
  const mayBeIt = (source: string): boolean =>
    source === name ||
    (source.includes('{{') && fixedStart(source) !== '' && name.startsWith(fixedStart(source)));
  const seeders = seedersOf(view, name);
  return (
    isNameOfStack(limit, name) &&
    serviceOfImageVolume(name) === undefined &&
    volumeRow(view, name) === undefined &&
    stacksOfVolume(view, name).length + copiesOf(view, name).length === 0 &&
    (seeders === undefined || isInScope(seeders, stack)) &&
    !view.nodes().some(({ status }) => status.description?.volumes?.deviceVolumes.includes(name)) &&
    !storedSpecs(view).some(
      (spec) => !isInScope(scope, stackOf(spec)) && namedVolumes(spec).some(mayBeIt),
    )
  );
}

/** The stacks of the token that sent the volume's pending seed, if it has one. */
function seedersOf(view: StoreView, name: string): StackScope | undefined {
  const seed = pendingSeed(view, name)?.spec.seeds.find(({ volume }) => volume === name);
  return seed && { stacks: seed.stacks, grants: [] };
}

/**
 * Checks a seed or an import, which may come before the first release of its stack.
 * @throws ShoalError `permissionDenied`
 */
export function checkMayFill(
  view: StoreView,
  scope: StackScope | undefined,
  name: string,
  stack?: string,
): void {
  if (scope === undefined) return;
  const stacks =
    stack === undefined
      ? [...name.matchAll(/_/g)].map(({ index }) => name.slice(0, index))
      : [stack];
  const isNew = (one: string): boolean =>
    isInScope(scope, one) && isNewVolume({ view, scope, stack: one }, name);
  if ((ownsVolume(view, scope, name) && (!stack || isInScope(scope, stack))) || stacks.some(isNew))
    return;
  throw new ShoalError(
    'permissionDenied',
    `the volume ${name} does not belong to this token's stacks`,
  );
}

/**
 * Keeps any caller from giving `db` of the stack `shop_eu` the volume that `shop` has created as `eu_db`, and the reverse.
 * Stacks that no token separates may share it, and get the plan's warning.
 * @throws ShoalError `invalidSpec`
 */
export function checkVolumesApart(
  view: StoreView,
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
): void {
  const stack = stackOf(spec);
  const isSeparated = (other: string): boolean =>
    view
      .rows(Table.apiTokens)
      .some(({ spec: token }) => isInScope(token, other) !== isInScope(token, stack));
  const known = before === undefined ? [] : declaredVolumes(before);
  for (const name of declaredVolumes(spec)) {
    if (known.includes(name) || !name.startsWith(`${stack}_`)) continue;
    const owners = stacksOfVolume(view, name);
    const seeders = seedersOf(view, name);
    const other =
      owners.find((one) => name.startsWith(`${one}_`) && isSeparated(one)) ??
      (isInScope(seeders, stack) ? undefined : seeders?.stacks[0]);
    if (other === undefined || owners.includes(stack)) continue;
    throw new ShoalError(
      'invalidSpec',
      `the volume ${name} belongs to the stack ${other}: give it another name, or declare it as external to share it`,
      { fields: { field: 'TaskTemplate.ContainerSpec.Mounts' } },
    );
  }
}
