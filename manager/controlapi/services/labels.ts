import {
  hostOptionLabels,
  isOptionOff,
  parseHostOptions,
} from '../../../common/pure/host-options.ts';
import { labelWarnings } from '../../../common/pure/label-warnings.ts';
import {
  GuardLabel,
  RolloutLabel,
  RouteLabel,
  ScaleLabel,
  timeoutLabel,
} from '../../../common/pure/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { guardLabelsOf } from '../../specs/guard-labels.ts';
import {
  dormantLabels,
  dormantLabelWarning,
  labelsInEffect,
  type LabelSet,
} from '../validate/dormant-labels.ts';
import { behaviourLabels } from './behaviours.ts';
import { shareLabels } from './shares.ts';
import { routesOf } from '../../../common/pure/service-routes.ts';
import { routeLabel, plainLabel, labelsByRoute } from '../../../common/pure/route-names.ts';
import { routeLabelsOf } from '../../specs/route-labels.ts';

const optionLabels: LabelSet = {
  asked: askedOptions,
  isActive: ({ task }, name) => task?.container?.hostOptions.has(name) === true,
};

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

/** Warnings about the labels of a spec that have no effect. */
export function serviceLabelWarnings(spec: ServiceSpec): string[] {
  const containerLabels = spec.task?.container?.labels.keys() ?? [];
  return [
    ...labelWarnings(spec.labels.keys(), containerLabels),
    ...hostlessRouteWarnings(spec),
    ...unguardedPortWarnings(spec),
    ...sleepWarnings(spec),
  ];
}

/** Warnings about the labels that `withHostOptions`, `withBehaviours`, `withRoute`, `withScaling` or `withRollout` left without effect. */
export function dormantLabelWarnings(spec: ServiceSpec): string[] {
  const scale = spec.scaling ? [] : Object.values(ScaleLabel).filter((one) => spec.labels.has(one));
  const names = [optionLabels, behaviourLabels, shareLabels]
    .flatMap((set) => [...dormantLabels(set, spec).keys()])
    .concat(scale);
  const rollout = Object.values(RolloutLabel).filter(
    (one) => !spec.rollout && spec.labels.has(one),
  );
  return [...names, ...rollout, ...dormantRouteLabels(spec)].map(dormantLabelWarning);
}

function dormantRouteLabels(spec: ServiceSpec): string[] {
  return [...labelsByRoute(spec.labels)].flatMap(([name, own]) => {
    const route = routesOf(spec).find((one) => one.name === name);
    const unused = route
      ? [...(route.guards ? [] : guardLabelsOf(own)), ...(route.timeoutMs ? [] : [timeoutLabel])]
      : [RouteLabel.host];
    return unused.filter((label) => own.has(label)).map((label) => routeLabel(label, name));
  });
}

/**
 * Returns the `shoal.container.*` options that a spec sets. A container label overrides the service
 * label of the same name.
 */
function askedOptions({ labels, task }: ServiceSpec): Map<string, string> {
  const values = hostOptionLabels.map((name) => {
    const value = task?.container?.labels.get(name) ?? labels.get(name) ?? '';
    return [name, value.trim()] as const;
  });
  return new Map(values.filter(([name, value]) => !isOptionOff(name, value)));
}

function hostlessRouteWarnings(spec: ServiceSpec): string[] {
  return routeLabelsOf(spec).flatMap((name) => {
    const host = name.replace(/[^.]+$/, 'host');
    return spec.labels.has(host) ? [] : `label ${name} has no effect without ${host}`;
  });
}

function unguardedPortWarnings({ labels, endpoint }: ServiceSpec): string[] {
  if ((endpoint?.ports.length ?? 0) === 0) return [];
  return [...labels.keys()]
    .filter((name) => [GuardLabel.allow, GuardLabel.auth].includes(plainLabel(name)))
    .map(
      (name) => `label ${name} guards only the route: the published ports stay open to everyone`,
    );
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
