// Data that Shoal cannot back up, because it has no home.
import { shortList } from '../../../common/pure/text/phrases.ts';
import { belongsToSystem } from '../../../common/pure/volumes/system-paths.ts';
import { MountType, type Mount } from '../../../proto/gen/specs.ts';
import { nodeRef } from '../../specs/nodes/names.ts';
import { copiesOf } from '../../volumes/rules/copies.ts';
import { isBound, usesOfTask } from '../../volumes/rules/mounts.ts';
import { storageService } from '../../backups/rules/own-storage.ts';
import {
  cleanPath,
  describeVolume,
  homedPaths,
  isHostPath,
  pathsLabel,
  policyLabel,
} from '../../volumes/rules/policy.ts';
import { servicesWithMounts, slotUsesOf, volumeRow } from '../../volumes/rules/users.ts';
import { holdsData, temporaryPath } from '../../volumes/rules/vanished.ts';
import { commonMounts, replicasAtMost, volumeOf } from '../../volumes/rules/databases/writers.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import type { RiskFinding, RiskSources } from './finding.ts';
import { labelRemedy } from './remedies.ts';
import { volumeSubject } from '../problems/finding.ts';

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
      [...perNodeVolumes(view, service), ...hostData(view, service)].map(
        ({ name, why, remedy }) => ({
          kind: 'volume-no-home',
          subject: volumeSubject(name),
          instance: service.id,
          cause: `${describeVolume(name)} of service ${service.current.spec.name} has no backup, because ${why}`,
          remedy,
        }),
      ),
    );
}

function perNodeVolumes(view: StoreView, service: ServiceRow): readonly Homeless[] {
  const { spec } = service.current;
  const uses = [
    ...slotUsesOf(view, service).flatMap((slot) => slot.uses),
    ...view
      .tasksOfService(service.id)
      .filter(isLive)
      .flatMap((task) => usesOfTask(view, task)),
  ].filter((use) => !isBound(use) && !use.isReadOnly && !isHostPath(use.name));
  const mayBeExclusive =
    replicasAtMost(spec) <= 1 ||
    (replicasAtMost(spec) < Infinity && uses.every(({ isOfSlot }) => isOfSlot));
  return [...new Set(uses.map(({ name }) => name))].flatMap((name) => {
    const nodes = copiesOf(view, name)
      .filter(({ node, copy }) => holdsData(copy) && node.id !== volumeRow(view, name)?.home.nodeId)
      .map(({ node }) => nodeRef(view, node))
      .toSorted();
    const [first] = nodes;
    if (first === undefined) return [];
    const remedy = mayBeExclusive
      ? labelRemedy(view, spec, { [policyLabel]: 'exclusive' })
      : `save each copy yourself, as with "shoal volume export --live --node ${first} ${name} ${name}.tar.gz", and accept this risk`;
    return { name, why: `it is per-node, with data on ${shortList(nodes)}`, remedy };
  });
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
      .filter((mount) => isLocalDevice(view, mount))
      .map(({ source }) => ({ name: source, why: 'it is a device of its node', remedy: ownTool })),
  ];
}

function isLocalDevice(view: StoreView, { source, volumeDriverOptions }: Mount): boolean {
  return (
    /^\/(?!\/)/.test(volumeDriverOptions.get('device') ?? '') ||
    view.nodes().some(({ status }) => status.description?.volumes?.hostPathVolumes.includes(source))
  );
}
