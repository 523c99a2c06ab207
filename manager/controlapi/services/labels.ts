import { parseHostOptions } from '../../../common/pure/labels/host-options.ts';
import { ComposeLabel, RouteLabel, ScaleLabel } from '../../../common/pure/labels/labels.ts';
import { serviceLabelFaults } from '../../../common/pure/labels/label-warnings.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { optionLabels } from '../../specs/services/label-sets.ts';
import { labelsInEffect } from '../validate/dormant-labels.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';
import { routeLabelsOf } from '../../specs/routes/route-labels.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { loopbackAddress } from '../../../common/pure/net/port-addresses.ts';
import { portText, unnamedOpenPorts } from '../../specs/ports/port-addresses.ts';
import { whyPrivate } from '../../specs/ports/private-ports.ts';

/**
 * Copies the `shoal.container.*` labels into the task spec, so that a changed label replaces the tasks and a rollback restores it.
 *
 * A label that an older release stored stays without effect until its value changes: scaling a service must not make it privileged.
 *
 * @param current the spec that this one replaces, if any
 * @throws ShoalError `invalidSpec {field}` for a bad value
 */
export function withHostOptions(spec: ServiceSpec, current?: ServiceSpec): ServiceSpec {
  const { task } = spec;
  if (task?.container === undefined) return spec;
  const hostOptions = labelsInEffect(optionLabels, spec, current);
  parseHostOptions(hostOptions);
  return { ...spec, task: { ...task, container: { ...task.container, hostOptions } } };
}

export function serviceLabelWarnings(spec: ServiceSpec): string[] {
  return [...idleLabelWarnings(spec), ...sleepWarnings(spec)];
}

/** Warnings about the labels that have no effect: incomplete ones, and the unknown or misplaced ones that an older release has stored. */
export function idleLabelWarnings(spec: ServiceSpec): string[] {
  const containerLabels = spec.task?.container?.labels.keys() ?? [];
  const faults = serviceLabelFaults([...spec.labels.keys()], [...containerLabels]);
  return [...faults.map(({ message }) => message), ...hostlessRouteWarnings(spec)];
}

function hostlessRouteWarnings(spec: ServiceSpec): string[] {
  return routeLabelsOf(spec).flatMap((name) => {
    const host = name.replace(/[^.]+$/, 'host');
    const isAuthOnly = routesOf(spec).some(
      (route) => routeLabel(RouteLabel.host, route.name) === host,
    );
    return spec.labels.has(host) || isAuthOnly ? [] : `label ${name} has no effect without ${host}`;
  });
}

/** Only Docker's API leaves a private port open without its address. */
export function privatePortWarnings(spec: ServiceSpec): string[] {
  return unnamedOpenPorts(spec).flatMap((port) => {
    const why = whyPrivate(spec, port);
    const setting = `${ComposeLabel.portAddresses}=${loopbackAddress}:${portText(port)}`;
    return why
      ? `port ${port.publishedPort || port.targetPort} ${why}, and is open to everyone: to close it, set the label ${setting}`
      : [];
  });
}

function sleepWarnings({ labels, endpoint }: ServiceSpec): string[] {
  const { min, idle } = ScaleLabel;
  if (!/^0+$/.test(labels.get(min)?.trim() ?? ''))
    return labels.has(idle) ? [`label ${idle} has no effect without ${min}=0`] : [];
  if ((endpoint?.ports.length ?? 0) === 0) return [];
  return [
    `with ${min}=0, only the route wakes the service or keeps it awake: the published ports do not`,
  ];
}
