// Keeps a change of a single service from opening guarded pages. Docker's clients cannot answer a question.
import { labelError, OpenLabel } from '../../../common/pure/labels/labels.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { Facet, Table } from '../../../proto/gen/objects.ts';
import type { HttpRoute, ServiceSpec } from '../../../proto/gen/specs.ts';
import type { Change } from '../../proposer/submit.ts';
import { isOpenOnPurpose } from '../../specs/routes/access-guards.ts';
import { bypassesOf } from '../../specs/routes/guard-bypasses.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import { withGuardsOf } from '../../specs/routes/kept-guards.ts';
import { lostGuardsText, opens, successions } from '../../specs/routes/lost-guards.ts';
import { routeClaims } from '../../specs/routes/routes.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { hasFeature } from '../../store/levels.ts';
import { putOp, readOf } from '../../store/ops.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { removeServiceChange } from './service.ts';

/**
 * Returns a warning for each protection that a create or an update removes.
 *
 * @throws ShoalError `invalidSpec {field}` if it lets more visitors in, and does not say that the route is open
 */
export function admitGuards(
  view: StoreView,
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
): string[] {
  if (spec.route === undefined) return [];
  const refuse = (text: string, { name }: HttpRoute, first = ''): void => {
    if (!hasFeature(view, 'openRoutes')) return;
    const label = routeLabel(OpenLabel.open, name);
    throw labelError(`${text}. If that is on purpose, ${first}add the label ${label}=true`);
  };
  const others = routesBeside(view, [spec.name]);
  const known = bypassesOf(before, [...routesOf(before), ...others]).map(({ text }) => text);
  for (const { route, text } of bypassesOf(spec, [...routesOf(spec), ...others]))
    if (!known.includes(text)) refuse(text, route);
  const texts = successions(before, spec).flatMap(([was, is]) => {
    const text = lostGuardsText(was, is);
    // A label that an earlier update has left is no consent to this one.
    const isStale = before !== undefined && isOpenOnPurpose(before, is);
    if (opens([was, is]) && (isStale || !isOpenOnPurpose(spec, is)))
      refuse(
        `this update ${text}`,
        is,
        isStale ? 'remove this label in an update of its own, and then ' : '',
      );
    return text ? `this ${text}` : [];
  });
  return [...new Set(texts)];
}

/** Removes a service. Another service of its stack that has the same image, and would serve its guarded path, gets that guard. */
export function removeKeepingGuards(
  view: StoreView,
  { id, current }: ServiceRow,
  ref: string = id,
): Change<void> {
  const removal = removeServiceChange(view, ref);
  const gone = current.spec;
  const twins = (gone.route ? view.servicesWithRoutes() : []).filter(
    ({ id: other, current: { spec } }) =>
      other !== id && stackOf(spec) === stackOf(gone) && imageOf(spec) === imageOf(gone),
  );
  for (const twin of twins) {
    const { spec: old, version } = twin.current;
    const beside = routesBeside(view, [gone.name, old.name]);
    // Its own routes are among the sources, so that only the addresses of the removed service change.
    const spec = withGuardsOf(old, [old, gone], { beside });
    if (spec === old) continue;
    const facet = { table: Table.services, key: twin.id, facet: Facet.spec };
    return {
      ...removal,
      reads: [...removal.reads, readOf(facet, version)],
      claims: [...removal.claims, ...routeClaims(view, twin.id, routesOf(spec), new Set([id]))],
      ops: [...removal.ops, putOp(facet, { kind: 'serviceSpec', value: spec })],
    };
  }
  return removal;
}

function routesBeside(view: StoreView, names: readonly string[]): readonly HttpRoute[] {
  return view
    .servicesWithRoutes()
    .flatMap(({ current: { spec } }) => (names.includes(spec.name) ? [] : routesOf(spec)));
}
