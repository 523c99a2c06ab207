import {
  BackupLabel,
  labelError,
  RouteLabel,
  ScaleLabel,
  VolumeLabel,
} from '../../../common/pure/labels/labels.ts';
import type { ScaleSettings, ServiceSpec } from '../../../proto/gen/specs.ts';
import { backupSettingsOf } from '../../backups/rules/backup-labels.ts';
import { isExclusive, localMountsOf } from '../../volumes/rules/mounts.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { parseScaleLabels } from '../../specs/services/scale-labels.ts';
import { replicasOf, withReplicas } from '../../store/replicas.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { keepsLabels } from '../validate/dormant-labels.ts';

/**
 * Stores what the `shoal.scale.*` labels ask for beside the spec, which must have its route and its
 * volume settings. Labels that an older release stored stay without effect until one changes.
 *
 * A service that stays autoscaled keeps the replica count of its stored spec. Clients send back the
 * count that they were shown, which must not make the spec differ from the user's file.
 *
 * @param current the spec that this one replaces, if any
 * @throws ShoalError `invalidSpec {field}`
 */
export function withScaling(spec: ServiceSpec, current?: ServiceSpec): ServiceSpec {
  const isOff =
    current?.scaling === undefined && keepsLabels(Object.values(ScaleLabel), spec, current);
  const scaling = isOff ? undefined : parseScaleLabels(spec.labels);
  if (scaling === undefined) return { ...spec, scaling };
  checkScalable(spec, scaling);
  return withReplicas({ ...spec, scaling }, current?.scaling && statedReplicas(current));
}

/** Warns if the client asks for a replica count that the autoscaler overrides. */
export function scalingWarnings(asked: ServiceSpec, spec: ServiceSpec, row?: ServiceRow): string[] {
  if (spec.scaling === undefined || row?.current.spec.scaling === undefined) return [];
  const replicas = statedReplicas(asked);
  if (replicas === statedReplicas(spec) || replicas === replicasOf(row)) return [];
  return [
    `the replica count ${replicas} has no effect, because the service is autoscaled: change the labels ${ScaleLabel.min} and ${ScaleLabel.max} instead`,
  ];
}

function checkScalable(spec: ServiceSpec, { min, max, requests, rate }: ScaleSettings): void {
  if (statedReplicas(spec) === undefined)
    throw labelError(`label ${ScaleLabel.max} can only be used with a replicated service`);
  if (spec.route === undefined && min === 0)
    throw labelError(
      `label ${ScaleLabel.min}=0 needs a route whose requests wake the service: set ${RouteLabel.host}`,
    );
  if (min === 0 && backupSettingsOf(spec)?.mode === 'command')
    throw labelError(
      `label ${ScaleLabel.min}=0 cannot be used with ${BackupLabel.command}, which needs a running task: back up with ${BackupLabel.mode}=pause or stop`,
    );
  if (spec.route === undefined && requests + rate > 0) {
    const name = requests > 0 ? ScaleLabel.requests : ScaleLabel.rate;
    throw labelError(
      `label ${name} needs a route that counts the requests: set ${RouteLabel.host}, or scale by ${ScaleLabel.cpu}`,
    );
  }
  const mount = localMountsOf(spec).find(({ isReadOnly }) => !isReadOnly);
  if (max > 1 && mount !== undefined && isExclusive(spec))
    throw labelError(
      `label ${ScaleLabel.max}=${max} cannot be used while ${describeVolume(mount.name)} is exclusive: set the label ${VolumeLabel.policy} to shared or per-node if that is safe`,
    );
}

function statedReplicas({ mode }: ServiceSpec): number | undefined {
  return mode?.mode?.kind === 'replicated' ? mode.mode.value.replicas : undefined;
}
