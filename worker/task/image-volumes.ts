// The volumes that a task's image declares and its service does not mount.
import { containerPathOf, isAnonymousName } from '../../common/pure/volumes/image-volumes.ts';
import {
  newFoundIdentity,
  type Assignment,
  type FoundIdentity,
} from '../../proto/gen/dispatcher.ts';
import { stackNamespaceLabel } from '../../proto/http/release-request.ts';

/** A container, or only its image while there is none. */
export interface IdentitySource {
  readonly hostname?: string | undefined;
  readonly imageVolumes?: readonly string[];
  readonly volumeNames?: Readonly<Record<string, string>>;
}

/** The paths whose data ends with the task, because the managers cannot keep it yet. */
export function anonymousVolumes(
  assignment: Assignment,
  container: IdentitySource | undefined,
): readonly string[] {
  const isAsked = assignment.reportsImageVolumes && assignment.identity === undefined;
  return isAsked ? pathsToKeep(assignment, container ?? {}) : [];
}

/** What the managers need to give the slot's next task the same host name and volumes. */
export function foundIdentity(assignment: Assignment, source: IdentitySource): FoundIdentity {
  const paths = pathsToKeep(assignment, source);
  const volumes = new Map(paths.map((path) => [path, source.volumeNames?.[path] ?? '']));
  return newFoundIdentity({ hostname: source.hostname ?? '', volumes });
}

/** True when the assignment mounts exactly the volumes that were found, and this node is their home. */
export function isSettled({ identity }: Assignment, { volumes }: FoundIdentity): boolean {
  if (identity === undefined) return true;
  const { keptPaths, isAtHome } = identity;
  return isAtHome && keptPaths.length === volumes.size && keptPaths.every((p) => volumes.has(p));
}

/** True when the slot may have inherited an anonymous volume of this container, which must then outlive it. */
export function leavesVolumes(assignment: Assignment, container: IdentitySource = {}): boolean {
  if (assignment.identity === undefined) return false;
  return foundIdentity(assignment, container).volumes.values().some(isAnonymousName);
}

/** Like `leavesVolumes` for a container whose assignment is unknown: any container of a stack counts. */
export function mayLeaveVolumes(labels: Readonly<Record<string, string>> = {}): boolean {
  return stackNamespaceLabel in labels;
}

function pathsToKeep({ spec, identity }: Assignment, source: IdentitySource): readonly string[] {
  const { mounts = [], trees = [] } = spec?.container ?? {};
  const { keptPaths = [], disposablePaths = [] } = identity ?? {};
  const targets = new Set([...mounts, ...trees].map(({ target }) => containerPathOf(target)));
  return (source.imageVolumes ?? [])
    .map(containerPathOf)
    .filter((path) => keptPaths.includes(path) || !targets.has(path))
    .filter((path) => !disposablePaths.includes(path));
}
