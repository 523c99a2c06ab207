// Which volumes are backed up together. A group is the volumes that the same tasks write to, and a set is the groups of one moment.
import { linkedGroups } from '../../../common/pure/linked-groups.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { isReporting } from '../../store/node-status.ts';
import type { StoreView } from '../../store/view.ts';
import { activeOperation } from '../../volumes/rules/changes.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { expectsStop } from './automatic-stop.ts';
import { backupCoverage, type Coverage } from './backup-coverage.ts';
import { isCopyName } from '../../../common/pure/volumes/copy-names.ts';

/** Each volume of a set has its own restic at the same time. Further groups form another set. */
const setVolumesMax = 12;

export type Group = readonly Coverage[];

/** The volume's group, and then the other groups of its stack that have its schedule. Empty if the volume has no home. */
export function backupSetOf(view: StoreView, name: string): readonly Group[] {
  const all = backupCoverage(view);
  const own = all.find(({ volume }) => volume.id === name);
  if (own === undefined) return [];
  // A user may ask for the backup of a service whose volumes the schedule leaves out.
  const covered = all.filter((one) => isCovered(one) || one.exclusion === own.exclusion);
  const groups = linkedGroups(covered, ({ writers, volume }) =>
    writers.map((slot) => `${slot} ${volume.home.nodeId}`),
  );
  const stacks = new Set(isCovered(own) ? stacksOf(own) : []);
  // A service's replicas must not pause together, so a copy joins a set only if its service has a home on that node.
  const homes = new Set(all.filter(({ volume }) => !isCopyName(volume.id)).flatMap(placesOf));
  const isApart = (one: Coverage): boolean =>
    isCopyName(one.volume.id) && !placesOf(one).some((place) => homes.has(place));
  const isMate = (one: Coverage): boolean =>
    ![own, one].some(isApart) &&
    isCovered(one) &&
    one.schedule === own.schedule &&
    // Without a schedule, only the user decides which data is worth its upload.
    (one.schedule !== '' || one.volume.backups?.success !== undefined) &&
    stacksOf(one).some((stack) => stacks.has(stack));
  return [
    ...groups.filter((group) => group.includes(own)),
    ...groups.filter((group) => !group.includes(own) && group.some(isMate)),
  ];
}

/** The other volumes of the same services and stacks, unless the backups leave them out. */
export function relatedVolumes(view: StoreView, name: string): readonly string[] {
  const all = backupCoverage(view).filter(isCovered);
  const links = (one: Coverage): readonly string[] => [...stacksOf(one), ...one.writers];
  return (
    linkedGroups(all, links).find((group) => group.some(({ volume }) => volume.id === name)) ?? []
  )
    .map(({ volume }) => volume.id)
    .filter((id) => id !== name);
}

/** True if the group can take part in a set although its own backup is not due. Tasks stop only for their own backups. */
export function joinsUnasked(view: StoreView, group: Group): boolean {
  return group.every(
    ({ volume, mode }) =>
      mode !== 'stop' &&
      !expectsStop(view, volume) &&
      !volume.backups?.failures &&
      activeOperation(volume) === undefined &&
      isReporting(homeNode(view, volume)),
  );
}

/** The first groups, as far as one set holds them. */
export function withinLimit(groups: readonly Group[]): readonly Group[] {
  let count = 0;
  return groups.filter((group, index) => (count += group.length) <= setVolumesMax || index === 0);
}

function isCovered({ schedule, exclusion }: Coverage): boolean {
  return schedule !== '' || exclusion === undefined;
}

function placesOf({ services, volume }: Coverage): readonly string[] {
  return services.map(({ id }) => `${id} ${volume.home.nodeId}`);
}

/** A stack that only reads a volume must not pause its writers. */
function stacksOf({ services, writers }: Coverage): readonly string[] {
  return services
    .filter(({ id }) => writers.some((slot) => slot.startsWith(`${id}.`)))
    .flatMap(({ current }) => stackOf(current.spec) || []);
}
