import { nearWord } from '../text/edit-distance.ts';
import { knownLabels, serviceLabels } from './labels.ts';
import { routeLabel, plainLabel, isRouteLabel } from '../routes/route-names.ts';

/** Explains why `docker service create` does not return. */
export const scheduledJobWarning =
  'this job runs on its schedule: without --detach, docker waits for its first run';

/** Bound the work and the response for a spec with many or long labels. */
const warningsMax = 20;
const nameLengthMax = 100;

/** A label that has no effect. The message says what to do. */
interface LabelFault {
  readonly label: string;
  readonly message: string;
}

/** Finds the `shoal.*` labels of a service and of its container that are unknown or in the wrong place. */
export function serviceLabelFaults(
  ofService: readonly string[],
  ofContainer: readonly string[],
): LabelFault[] {
  const misplaced = ofContainer
    .filter(
      (name) => serviceLabels.has(plainLabel(name)) && serviceLabels.get(name)?.on === undefined,
    )
    .map((label) => ({
      label,
      message: `container label ${label} has no effect: set it on the service (--label, or deploy.labels in a stack file)`,
    }));
  return [...unknownLabels(new Set([...ofService, ...ofContainer]), 'service'), ...misplaced];
}

/** Finds the `shoal.*` labels that Shoal does not read on this kind of object. */
export function unknownLabels(
  names: Iterable<string>,
  kind: 'service' | 'volume' | 'node' | 'cluster',
): LabelFault[] {
  const own = knownLabels.filter(({ on }) => on === kind).map(({ name }) => name);
  const known = kind === 'service' ? [...serviceLabels.keys()] : own;
  return [...names]
    .filter((name) => isMeantForShoal(name, known) && !known.includes(plainLabel(name)))
    .slice(0, warningsMax)
    .map((name) => name.slice(0, nameLengthMax))
    .map((label) => ({
      label,
      message: `unknown ${kind} label ${JSON.stringify(label)}: ${labelHint(label, known)}`,
    }));
}

/** True also for a known label with a misspelt prefix, such as `shaol.http.auth`. */
function isMeantForShoal(name: string, known: readonly string[]): boolean {
  const [prefix = '', ...rest] = name.trim().split('.');
  if (prefix.toLowerCase() === 'shoal') return rest.length > 0;
  return (
    known.includes(plainLabel(['shoal', ...rest].join('.'))) &&
    nearWord(prefix, ['shoal']) !== undefined
  );
}

/** Says what to do about an unknown label. */
function labelHint(name: string, known: readonly string[]): string {
  const other = knownLabels.find((one) => one.name === plainLabel(name));
  if (other !== undefined) return `it belongs on a ${other.on ?? 'service'}`;
  const route = /^shoal\.http\.([^.]+)\./.exec(name.toLowerCase())?.[1];
  const labels = known.map((one) => (isRouteLabel(one) ? routeLabel(one, route) : one));
  const bare = (label: string): string => label.slice(label.indexOf('.') + 1).trim();
  const near = nearWord(bare(name), labels.map(bare));
  return near === undefined ? 'remove it' : `did you mean shoal.${near}?`;
}
