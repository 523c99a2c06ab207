import { editDistance } from './edit-distance.ts';
import { serviceLabels } from './labels.ts';

/** Explains why `docker service create` does not return. */
export const scheduledJobWarning =
  'this job runs on its schedule: without --detach, docker waits for its first run';

/** Bound the work and the response for a spec with many or long labels. */
const warningsMax = 20;
const nameLengthMax = 100;

/** Returns a warning for each `shoal.*` label that is unknown or in the wrong place. */
export function labelWarnings(
  ofService: Iterable<string>,
  containerLabels: Iterable<string>,
): string[] {
  const ofContainer = [...containerLabels];
  const unknown = [...new Set([...ofService, ...ofContainer])]
    .filter((name) => /^\s*shoal\./i.test(name) && !serviceLabels.has(name))
    .slice(0, warningsMax)
    .map((name) => name.slice(0, nameLengthMax))
    .map(
      (name) =>
        `unknown label ${JSON.stringify(name)} has no effect: did you mean ${nearestLabel(name)}?`,
    );
  const misplaced = ofContainer
    .filter((name) => serviceLabels.has(name) && serviceLabels.get(name)?.on === undefined)
    .map(
      (name) =>
        `container label ${name} has no effect: set it on the service (--label, or deploy.labels in a stack file)`,
    );
  return [...unknown, ...misplaced];
}

/**
 * Finds the known label that is closest to a mistyped one. The last segment counts most, so that
 * `shoal.privileged` matches although its middle is missing.
 */
function nearestLabel(name: string): string {
  const given = name.toLowerCase();
  const distances = [...serviceLabels.keys()].map((known) => ({
    known,
    distance: editDistance(given, known) + 3 * editDistance(lastPart(given), lastPart(known)),
  }));
  return distances.reduce((best, next) => (next.distance < best.distance ? next : best)).known;
}

function lastPart(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1);
}
