// Warns when a release leaves a site with less protection than it has.
import { defaultHost } from '../../../common/pure/default-host.ts';
import type { HttpRoute } from '../../../proto/gen/specs.ts';
import { lostGuardsText } from '../../specs/lost-guards.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './plan-service.ts';

interface Served {
  readonly name: string;
  readonly host: string;
  readonly route: HttpRoute;
}

/** Compares by service and by address, because a rename or a removed path hands requests to another service. */
export function checkGuards(draft: PlanDraft, services: readonly ServicePlan[]): void {
  const staying = services.filter(({ action }) => action !== 'remove');
  const old = services.flatMap(({ name, before }) => served(name, before?.current.spec.route));
  const next = staying.flatMap(({ name, spec }) => served(name, spec.route));
  const [oldByHost, nextByHost] = [old, next].map((all) => Map.groupBy(all, ({ host }) => host));
  const pairs = [
    ...staying.map(({ name, before, spec }) => ({
      name,
      text: lostGuardsText(before?.current.spec.route, spec.route),
    })),
    ...[...old, ...next].map(({ host, route: { path } }) => {
      const [was, is] = [oldByHost, nextByHost].map((all) =>
        serverOf(all?.get(host) ?? all?.get(defaultHost) ?? [], path),
      );
      return { name: is?.name, text: lostGuardsText(was?.route, is?.route) };
    }),
  ];
  const named = new Map(pairs.flatMap(({ name, text }) => (text ? [[text, name] as const] : [])));
  for (const [text, Service] of named) draft.warnings.push({ Service, Message: `this ${text}` });
}

function served(name: string, route: HttpRoute | undefined): Served[] {
  return route?.hosts.map((host) => ({ name, host, route })) ?? [];
}

/** The route with the longest prefix of `path`. */
function serverOf(all: readonly Served[], path: string): Served | undefined {
  return all
    .filter(({ route }) => route.path === '/' || `${path}/`.startsWith(`${route.path}/`))
    .toSorted((left, right) => left.route.path.length - right.route.path.length)
    .at(-1);
}
