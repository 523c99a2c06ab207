// Warns when a release leaves a site with less protection than it has, and asks if more visitors get in.
import type { HttpRoute } from '../../../proto/gen/specs.ts';
import {
  lostGuardsText,
  continuedRoutes,
  openedAddress,
  successionsByAddress,
} from '../../specs/lost-guards.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './plan-service.ts';
import { routesOf } from '../../../common/pure/service-routes.ts';

export function checkGuards(
  draft: PlanDraft,
  services: readonly ServicePlan[],
  kind: 'deploy' | 'rollback',
): void {
  const staying = services.filter(({ action }) => action !== 'remove');
  const old = ({ before }: ServicePlan): readonly HttpRoute[] => routesOf(before?.current.spec);
  const next = new Map(
    staying.flatMap(({ name, spec }) => routesOf(spec).map((route) => [route, name] as const)),
  );
  const pairs = [
    ...staying.flatMap((one) => continuedRoutes(old(one), routesOf(one.spec))),
    ...successionsByAddress(services.flatMap(old), [...next.keys()]),
  ];
  const named = new Map(pairs.map(([was, is]) => [lostGuardsText(was, is), next.get(is)]));
  for (const [text, Service] of named)
    if (text !== undefined) draft.warnings.push({ Service, Message: `this ${text}` });
  for (const [service, own] of Map.groupBy(pairs, ([, is]) => next.get(is))) {
    const opened = [...new Set(own.flatMap(([was, is]) => openedAddress(was, is) ?? []))];
    if (opened.length === 0) continue;
    const text = `This release may open ${opened.join(', ')} to visitors who cannot get in today.`;
    if (kind === 'rollback') draft.askForYes(`open/${service}`, text);
    else draft.ask(`open/${service}`, text);
  }
}
