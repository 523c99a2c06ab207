import { nearWord } from './edit-distance.ts';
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
    .map((name) => `unknown label ${JSON.stringify(name)} has no effect${labelHint(name)}`);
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

/** Names the known label that a mistyped one resembles, if there is one. */
function labelHint(name: string): string {
  const route = /^shoal\.http\.([^.]+)\./.exec(name.toLowerCase())?.[1];
  const labels = [...serviceLabels.keys()].map((one) =>
    isRouteLabel(one) ? routeLabel(one, route) : one,
  );
  const bare = (label: string): string => label.trim().slice('shoal.'.length);
  const near = nearWord(bare(name), labels.map(bare));
  return near === undefined ? '' : `: did you mean shoal.${near}?`;
}
