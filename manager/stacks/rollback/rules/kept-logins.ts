// A rollback leaves a login service as it is if that service, or its settings, are part of a guard that stays.
import { StepState, type Release } from '../../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../../proto/gen/specs.ts';
import { newLogins } from '../../../specs/routes/forward-auth.ts';
import { imageOf } from '../../../images/rules/image-fetch.ts';
import { partsOf, predecessorsOf, serviceOfPart, stackOf } from '../../rules/stack.ts';
import type { PartRow, StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { conditionOf } from '../../release/rules/condition.ts';
import { specsAfterFailure } from '../../release/rules/guards.ts';
import type { KeptService } from './kept-databases.ts';

type Sites = readonly Record<'restored' | 'kept', ServiceSpec>[];

/**
 * True if a guard needs the service in its `present` version: a route has begun to ask it, or only its settings have changed, such as its users.
 *
 * @param earlier the version that a rollback would restore, if any
 */
export function isPartOfGuard(
  view: StoreView,
  sites: Sites,
  present: ServiceSpec,
  earlier: ServiceSpec | undefined,
): boolean {
  const asks = (spec: ServiceSpec, before?: ServiceSpec): boolean =>
    spec.name !== present.name &&
    newLogins(spec, before).some(({ login }) => login.service === present.name);
  if (sites.some(({ restored, kept }) => asks(kept, restored))) return true;
  if (earlier && !hasNewSettings(earlier, present)) return false;
  const foreign = view
    .servicesWithRoutes()
    .map(({ current }) => current.spec)
    .filter((spec) => stackOf(spec) !== stackOf(present));
  return [...sites.map(({ kept }) => kept), ...foreign].some((spec) => asks(spec));
}

/** True if a service has the same image, and a setting that is added or changed. One that is only removed comes back, like a removed guard. */
function hasNewSettings(earlier: ServiceSpec, present: ServiceSpec): boolean {
  const settings = ({ task }: ServiceSpec): Set<string> => {
    const {
      env = [],
      command = [],
      args = [],
      secrets = [],
      configs = [],
      mounts = [],
      labels = [],
    } = task?.container ?? {};
    const all = [env, command, args, secrets, configs, mounts, [...labels]].flat();
    return new Set(all.map((one) => JSON.stringify(one)));
  };
  return imageOf(earlier) === imageOf(present) && !settings(present).isSubsetOf(settings(earlier));
}

/** The parts on which `part` depends, directly or not. */
export function dependenciesOf(parts: readonly PartRow[], part: PartRow): readonly PartRow[] {
  const names = new Set(part.spec.dependsOn.map(({ name }) => name));
  // Each part follows its dependencies.
  return parts.toReversed().filter(({ spec }) => {
    if (!names.has(spec.name)) return false;
    for (const { name } of spec.dependsOn) names.add(name);
    return true;
  });
}

/** The login services that the rollback of a failed release leaves, with the added services that they need. */
export function loginsToKeep(
  view: StoreView,
  stack: StackRow,
  release: Release,
  nowMs: number,
): readonly KeptService[] {
  const parts = partsOf(view, release);
  const isWritten = ({ step }: PartRow): boolean => step?.state === StepState.stepWritten;
  const sites = specsAfterFailure(view, stack.id, release);
  const blamed = parts.find(({ spec }) => spec.name === release.failure?.service);
  return parts.filter(isWritten).flatMap((part) => {
    const row = serviceOfPart(view, part);
    if (!row || !isPartOfGuard(view, sites, row.current.spec, part.before)) return [];
    const { state } = conditionOf(view, row, { sinceRevision: part.statusVersion, nowMs });
    // If a site fails that the release has not changed, its login service may be the cause.
    const isSuspect = state === 'failed' || blamed === part || (blamed && !blamed.step);
    if (part.before && isSuspect) return [];
    const needed = dependenciesOf(parts, part).filter((one) => isWritten(one) && !one.before);
    const { name } = part.spec;
    const text = `the login service ${name} stays${part.before ? ' as the release has set it' : ''}`;
    return { parts: [part, ...needed, ...predecessorsOf(parts, part)], name, image: '', text };
  });
}
