// An older release stored the labels that it did not know without checking them. Such a label is
// dormant: it is not validated and has no effect until it changes, so its service can still be updated.
import { hostOptionLabels, isOptionOff } from '../../../common/pure/labels/host-options.ts';
import {
  LoginLabel,
  LogLabel,
  ComposeLabel,
  HookLabel,
  RolloutLabel,
  RouteLabel,
  ScaleLabel,
  serviceLabels,
  ShareLabel,
  standbyLabel,
  timeoutLabel,
  VolumeLabel,
} from '../../../common/pure/labels/labels.ts';
import { makesRoute, labelsByRoute, routeLabel } from '../../../common/pure/routes/route-names.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { guardLabelsOf } from '../routes/guard-labels.ts';
import { ruleLabelsOf } from '../routes/rule-labels.ts';

/** Labels that take effect one by one. */
export interface LabelSet {
  /** The labels of the set that a spec has, with normalized values. */
  readonly asked: (spec: ServiceSpec) => ReadonlyMap<string, string>;
  /** True if a stored spec records the label as in effect. */
  readonly isActive: (spec: ServiceSpec, name: string) => boolean;
}

/** A container label overrides the service label of the same name. */
export const optionLabels: LabelSet = {
  asked: ({ labels, task }) => {
    const values = hostOptionLabels.map((name) => {
      const value = task?.container?.labels.get(name) ?? labels.get(name) ?? '';
      return [name, value.trim()] as const;
    });
    return new Map(values.filter(([name, value]) => !isOptionOff(name, value)));
  },
  isActive: ({ task }, name) => task?.container?.hostOptions.has(name) === true,
};

export const behaviourLabels: LabelSet = {
  asked: ({ labels }) =>
    new Map(
      [...Object.values(ComposeLabel), ...Object.values(LogLabel)]
        .map((name) => [name, labels.get(name)?.trim() ?? ''] as const)
        .filter(
          ([name, value]) => !['', serviceLabels.get(name)?.default].includes(value.toLowerCase()),
        ),
    ),
  isActive: ({ behaviours }, name) => behaviours.has(name),
};

const keyOfLabel: ReadonlyMap<string, string> = new Map(
  Object.entries({ ...ShareLabel, ...HookLabel }).map(([key, label]) => [label, key]),
);

export const shareLabels: LabelSet = {
  asked: ({ labels }) =>
    new Map(
      [...labels].filter(
        ([name, value]) => keyOfLabel.has(name) && !/^[\s,]*$|^\s*\[\s*\]\s*$/.test(value),
      ),
    ),
  isActive: ({ task }, name) => {
    const { shares = [], hooks = [] } = task?.container ?? {};
    const key = keyOfLabel.get(name);
    return shares.some(({ kind }) => kind === key) || hooks.some(({ event }) => event === key);
  },
};

/** `shoal.volumes*` and `shoal.backup.*`, without the spaces that a label file may leave. */
export const volumeLabels: LabelSet = {
  asked: ({ labels }) => {
    const isOurs = (name: string): boolean =>
      Object.values(VolumeLabel).includes(name) || name.startsWith('shoal.backup.');
    return new Map(
      [...labels].filter(([name]) => isOurs(name)).map(([name, value]) => [name, value.trim()]),
    );
  },
  isActive: ({ volumes }, name) => volumes?.labels.has(name) === true,
};

/** Its keys are the names of the volumes. */
export const standbyLabels: LabelSet = {
  asked: ({ task }) =>
    new Map(
      (task?.container?.mounts ?? [])
        .filter((mount) => mount.volumeLabels.has(standbyLabel))
        .map((mount) => [mount.source, mount.volumeLabels.get(standbyLabel) ?? '']),
    ),
  isActive: ({ volumes }, name) => volumes?.standbys.has(name) === true,
};

/** The dormant labels of one set in a stored spec. */
export function dormantLabels(set: LabelSet, spec: ServiceSpec): ReadonlyMap<string, string> {
  return new Map([...set.asked(spec)].filter(([name]) => !set.isActive(spec, name)));
}

/** All dormant labels of a stored spec. That of a volume is named as `LABEL of volume NAME`. */
export function dormantLabelsOf(spec: ServiceSpec): readonly string[] {
  const unparsed = [
    ...Object.values(spec.scaling ? {} : ScaleLabel),
    ...Object.values(spec.rollout ? {} : RolloutLabel),
  ];
  return [
    ...[optionLabels, behaviourLabels, shareLabels, volumeLabels].flatMap((set) => [
      ...dormantLabels(set, spec).keys(),
    ]),
    ...unparsed.filter((name) => spec.labels.has(name)),
    ...dormantRouteLabels(spec),
    ...[...dormantLabels(standbyLabels, spec).keys()].map(
      (volume) => `${standbyLabel} of volume ${volume}`,
    ),
  ];
}

function dormantRouteLabels(spec: ServiceSpec): string[] {
  return [...labelsByRoute(spec.labels)].flatMap(([name, own]) => {
    const route = routesOf(spec).find((one) => one.name === name);
    const unused = route
      ? [
          ...(route.guards ? [] : guardLabelsOf(own)),
          ...(route.timeoutMs ? [] : [timeoutLabel]),
          ...(route.rules ? [] : ruleLabelsOf(own)),
        ]
      : [RouteLabel.host, ...(makesRoute(own) ? [LoginLabel.authOnly] : [])];
    return unused.filter((label) => own.has(label)).map((label) => routeLabel(label, name));
  });
}
