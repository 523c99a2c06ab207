import { editDistance } from './edit-distance.ts';
import { serviceLabels } from './labels.ts';
import { routeLabel, plainLabel, isRouteLabel } from './route-names.ts';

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
    .filter((name) => /^\s*shoal\./i.test(name) && !serviceLabels.has(plainLabel(name)))
    .slice(0, warningsMax)
    .map((name) => name.slice(0, nameLengthMax))
    .map(
      (name) =>
        `unknown label ${JSON.stringify(name)} has no effect: did you mean ${nearestLabel(name)}?`,
    );
  const misplaced = ofContainer
    .filter(
      (name) => serviceLabels.has(plainLabel(name)) && serviceLabels.get(name)?.on === undefined,
    )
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
  const route = /^shoal\.http\.([^.]+)\./.exec(given)?.[1];
  const labels = [...serviceLabels.keys()].map((one) =>
    isRouteLabel(one) ? routeLabel(one, route) : one,
  );
  const distances = labels.map((known) => ({
    known,
    distance: editDistance(given, known) + 3 * editDistance(lastPart(given), lastPart(known)),
  }));
  return distances.reduce((best, next) => (next.distance < best.distance ? next : best)).known;
}

function lastPart(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1);
}
