// Asks before a release lets more visitors in, and warns when it removes another protection.
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import type { HttpRoute } from '../../../proto/gen/specs.ts';
import { bypassesOf } from '../../specs/routes/guard-bypasses.ts';
import {
  continuedRoutes,
  lostGuardsText,
  opens,
  successionsByAddress,
} from '../../specs/routes/lost-guards.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './service.ts';

export function checkGuards(
  draft: PlanDraft,
  services: readonly ServicePlan[],
  kind: 'deploy' | 'rollback',
): void {
  const staying = services.filter(({ action }) => action !== 'remove');
  const old = ({ before }: ServicePlan): readonly HttpRoute[] => routesOf(before?.current.spec);
  const before = services.flatMap(old);
  const after = staying.flatMap(({ spec }) => routesOf(spec));
  const pairs = [
    ...staying.flatMap((one) => continuedRoutes(old(one), routesOf(one.spec))),
    ...successionsByAddress(before, after),
  ];
  for (const { name: Service, spec, before: row } of staying) {
    const own = pairs.filter(([, is]) => routesOf(spec).includes(is));
    const textsOf = (some: typeof own): string[] => [
      ...new Set(some.flatMap(([was, is]) => lostGuardsText(was, is) ?? [])),
    ];
    const known = bypassesOf(row?.current.spec, before).map(({ text }) => text);
    const all = bypassesOf(spec, after).map(({ text }) => text);
    const added = kind === 'deploy' ? all.filter((text) => !known.includes(text)) : [];
    const advised = (text: string): string =>
      `${text}: guard it too, or set "open: true" in its route`;
    const opened = [
      ...textsOf(own.filter(opens)).map((text) => `This release ${text}`),
      ...added.map(advised),
    ];
    if (opened.length > 0) draft.ask(`open/${Service}`, `${opened.join('. ')}.`);
    const notes = [
      ...textsOf(own.filter((pair) => !opens(pair))).map((text) => `this ${text}`),
      ...all.filter((text) => !added.includes(text)).map(advised),
    ];
    draft.warnings.push(...notes.map((Message) => ({ Service, Message })));
  }
}
