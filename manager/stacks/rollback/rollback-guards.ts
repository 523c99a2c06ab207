// A rollback that a user asks for keeps the present guards and their login services, unless the user accepts the earlier ones.
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { Table, type Release } from '../../../proto/gen/objects.ts';
import { openingCommand } from '../release/rules/guards.ts';
import { dependenciesOf, isPartOfGuard } from './rules/kept-logins.ts';
import { withGuardsOf } from '../../specs/routes/kept-guards.ts';
import { keptGuardNames } from '../../specs/routes/lost-guards.ts';
import { commonHosts } from '../../specs/routes/routes.ts';
import { isSameVersion } from '../../specs/tasks/same-container.ts';
import { currentRelease, partsOf, servicesOfStack, shortName } from '../rules/stack.ts';
import type { Goal, PlanContext } from '../plan/plan.ts';

export function withPresentGuards(
  { stored, draft }: PlanContext,
  goal: Goal,
  target: Release,
  answers: readonly string[] = [],
): Goal {
  const isAccepted = (name: string): boolean => answers.includes(`open/${name}`);
  const present = servicesOfStack(stored, draft.stack).map(({ current }) => current.spec);
  const sites = goal.services.map((service) => {
    const { name, spec: restored } = service;
    const beside = goal.services.flatMap((one) => (one === service ? [] : routesOf(one.spec)));
    const kept = isAccepted(name) ? restored : withGuardsOf(restored, present, { beside });
    return { service, restored, kept };
  });
  const logins = present.filter((spec) => {
    const earlier = sites.find(({ restored }) => restored.name === spec.name)?.restored;
    // The data of a login service goes back only with its service.
    if (
      earlier &&
      (goal.data || isSameVersion(earlier, spec) || isAccepted(shortName(draft.stack, spec)))
    )
      return false;
    return isPartOfGuard(stored, sites, spec, earlier);
  });
  const release = currentRelease(stored.row(Table.stacks, draft.stack));
  const parts = release ? partsOf(stored, release) : [];
  const needed = parts
    .filter(({ spec }) => logins.some(({ name }) => name === spec.service?.name))
    .flatMap((part) => dependenciesOf(parts, part));
  // An earlier login service cannot return to the route that its successor has.
  const services = sites
    .filter(({ restored }) => !logins.some(({ name }) => name === restored.name))
    .filter(
      ({ restored }) => commonHosts(routesOf(restored), logins.flatMap(routesOf)).length === 0,
    )
    .map(({ service, kept }) => ({ ...service, spec: kept }));
  const changed = sites.filter(({ restored, kept }) => restored !== kept);
  const unrestored = sites.filter(({ restored }) =>
    logins.some(({ name }) => name === restored.name),
  );
  const what = [
    ...changed.flatMap(({ restored, kept }) => keptGuardNames(restored, kept)),
    ...unrestored.map(({ service }) => `the settings of the login service ${service.name}`),
  ];
  const names = [...changed, ...unrestored].map(({ service }) => service.name);
  const keptGuards =
    names.length === 0
      ? undefined
      : `the rollback keeps ${shortList(what)}. For the earlier guards, run "${openingCommand(draft.stack, target.number, names)}"`;
  const spared = [
    ...goal.spared,
    ...logins.map(({ name }) => name),
    ...needed.flatMap(({ spec }) => spec.service?.name ?? []),
  ];
  return { ...goal, services, spared, keptGuards };
}
