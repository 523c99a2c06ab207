import type { ApiRole } from '../../../common/pure/access/api-roles.ts';
import { MountType, type ServiceSpec } from '../../../proto/gen/specs.ts';

/**
 * Records the volumes that an operator's spec mounts. An admin's update keeps the record of each mount that stays without a driver or
 * options, so that scaling or restarting the service does not give the operator's container a host path.
 */
export function withOperatorVolumes(
  spec: ServiceSpec,
  role: ApiRole | undefined,
  current: ServiceSpec | undefined,
): ServiceSpec {
  const operatorVolumes = (spec.task?.container?.mounts ?? [])
    .filter(({ type, source }) => type === MountType.volume && source !== '')
    .filter(({ volumeDriver }) => volumeDriver === '' || volumeDriver === 'local')
    .filter(({ volumeDriverOptions }) => volumeDriverOptions.size === 0)
    .map(({ source }) => source)
    .filter(
      (source) =>
        role === 'operator' || [spec, current].some((one) => one?.operatorVolumes.includes(source)),
    );
  return { ...spec, operatorVolumes };
}
