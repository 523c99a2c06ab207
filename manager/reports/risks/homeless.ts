// Data that Shoal cannot back up, because it has no home.
import { belongsToSystem } from '../../../common/pure/volumes/system-paths.ts';
import { MountType, type Mount } from '../../../proto/gen/specs.ts';
import { isBound } from '../../volumes/rules/mounts.ts';
import { storageService } from '../../backups/rules/own-storage.ts';
import {
  cleanPath,
  describeVolume,
  homedPaths,
  pathsLabel,
  policyLabel,
} from '../../volumes/rules/policy.ts';
import { servicesWithMounts, slotUsesOf } from '../../volumes/rules/users.ts';
import { temporaryPath } from '../../volumes/rules/vanished.ts';
import { commonMounts, replicasAtMost, volumeOf } from '../../volumes/rules/databases/writers.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { RiskFinding, RiskSources } from './finding.ts';
import { labelRemedy } from './remedies.ts';
import { volumeSubject } from '../problems/finding.ts';
import { deviceOn } from '../../backups/rules/node-copies.ts';
import { isLocalDevice } from '../../../common/pure/volumes/volume-options.ts';

interface Homeless extends Pick<RiskFinding, 'remedy'> {
  readonly name: string;
  readonly why: string;
}

const ownTool = 'back it up with a tool of your own, and accept this risk';

export function homelessRisks({ view }: RiskSources): readonly RiskFinding[] {
  const storage = storageService(view);
  return servicesWithMounts(view)
    .filter((service) => service !== storage)
    .toSorted((left, right) => left.createdAtMs - right.createdAtMs)
    .flatMap((service) =>
      hostData(view, service).map(({ name, why, remedy }) => ({
        kind: 'volume-no-home',
        subject: volumeSubject(name),
        instance: service.id,
        cause: `${describeVolume(name)} of service ${service.current.spec.name} has no backup, because ${why}`,
        remedy,
      })),
    );
}

/** No node reports what these hold, so a mount for writing counts as data. */
function hostData(view: StoreView, service: ServiceRow): readonly Homeless[] {
  const { spec } = service.current;
  const bound = slotUsesOf(view, service).flatMap(({ uses }) => uses.filter(isBound));
  const mounts = commonMounts(spec).filter(
    (mount) => !bound.some(({ name }) => name === volumeOf(spec, mount)),
  );
  const paths = mounts
    .filter(({ type }) => type === MountType.bind)
    .map(({ source }) => cleanPath(source))
    .filter((path) => !belongsToSystem(path) && !temporaryPath.test(path));
  const labels = {
    [policyLabel]: 'exclusive',
    [pathsLabel]: [...new Set([...homedPaths(spec), ...paths])].join(','),
  };
  const mayHaveHome = replicasAtMost(spec) <= 1 && !paths.some((path) => /,|\{\{/.test(path));
  const remedy = mayHaveHome ? labelRemedy(view, spec, labels) : ownTool;
  return [
    ...paths.map((name) => ({ name, why: 'it has no home', remedy })),
    ...mounts
      .filter((mount) => isUntrackedDevice(view, mount))
      .map(({ source }) => ({ name: source, why: 'it is a device of its node', remedy: ownTool })),
  ];
}

/** True for a plugin's volume on a host path, and for a device whose volume has a template in its name. */
function isUntrackedDevice(view: StoreView, { source, volumeDriverOptions }: Mount): boolean {
  if (source.includes('{{')) return isLocalDevice(Object.fromEntries(volumeDriverOptions));
  return view
    .nodes()
    .filter((node) => deviceOn(node, source) === undefined)
    .some(({ status }) => status.description?.volumes?.hostPathVolumes.includes(source));
}
