// A label without effect is refused, because its user relies on a setting that does not exist. One that is stored already passes.
import { serviceLabelFaults, unknownLabels } from '../../../common/pure/labels/label-warnings.ts';
import {
  GuardLabel,
  labelError,
  LoginLabel,
  RouteLabel,
} from '../../../common/pure/labels/labels.ts';
import { labelsByRoute, makesRoute, routeLabel } from '../../../common/pure/routes/route-names.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { mountsOf } from '../../stacks/data/rules/data-record.ts';

type Labels = ReadonlyMap<string, string> | undefined;

/** @throws ShoalError `invalidSpec {field}` */
export function checkNewServiceLabels(spec: ServiceSpec, current: ServiceSpec | undefined): void {
  const own = added(spec.labels, current?.labels);
  const ofContainer = added(spec.task?.container?.labels, current?.task?.container?.labels);
  const [fault] = serviceLabelFaults(own, ofContainer);
  if (fault) throw labelError(fault.message, { label: fault.label });
  checkGuardsHaveRoutes(spec, own);
  const stored = new Map(current && mountsOf(current).flatMap((one) => [...one.volumeLabels]));
  for (const { source: volume, volumeLabels } of mountsOf(spec)) {
    const [unknown] = unknownLabels(added(volumeLabels, stored), 'volume');
    if (unknown) throw labelError(unknown.message, { volume, volumeLabel: unknown.label });
  }
}

/** @throws ShoalError `invalidSpec {field}` */
export function checkNewLabels(kind: 'node' | 'cluster', labels: Labels, stored: Labels): void {
  const [fault] = unknownLabels(added(labels, stored), kind);
  if (fault) throw labelError(fault.message);
}

/** With a mistyped route name, as in `shoal.http.admn.auth`, the route that was meant stays open. */
function checkGuardsHaveRoutes({ labels }: ServiceSpec, newLabels: readonly string[]): void {
  const routes = [...labelsByRoute(labels)];
  if (!routes.some(([, own]) => makesRoute(own))) return;
  for (const [name] of routes.filter(([, own]) => !makesRoute(own))) {
    const label = [GuardLabel.allow, GuardLabel.auth, LoginLabel.forwardAuth]
      .map((guard) => routeLabel(guard, name))
      .find((guard) => newLabels.includes(guard));
    if (label === undefined) continue;
    const message = `label ${label} guards no route: correct the route's name, or set ${routeLabel(RouteLabel.host, name)}`;
    throw labelError(message, { label });
  }
}

function added(labels: Labels, stored: Labels): string[] {
  return [...(labels?.keys() ?? [])].filter((name) => stored?.has(name) !== true);
}
