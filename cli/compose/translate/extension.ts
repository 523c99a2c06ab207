import { nearestWord } from '../../../common/pure/edit-distance.ts';
import { containerPathOf } from '../../../common/pure/image-volumes.ts';
import {
  disposableLabel,
  RouteLabel,
  serviceLabels,
  standbyLabel,
  VolumeLabel,
} from '../../../common/pure/labels.ts';
import type { Place } from './findings.ts';

/** A service's `x-shoal`. */
export interface Extension {
  readonly labels: ReadonlyMap<string, string>;
  /** Go templates in variables are expanded, as in a stack file. */
  readonly hasTemplates: boolean;
}

/** The label of each key: `shoal.http.strip-path` is `route.strip_path`. */
export const labelOfKey: ReadonlyMap<string, string> = new Map([
  ...[...serviceLabels.keys()].map((label): [string, string] => [
    label
      .replace(/^shoal\./, '')
      .replace(/^http\./, 'route.')
      .replaceAll('-', '_'),
    label,
  ]),
  ['volumes.policy', VolumeLabel.policy],
  ['route', RouteLabel.host],
]);

/** Keys that are no labels. `mounts` classifies paths. */
const otherKeys = ['templates', 'mounts', 'updates'];

/** Reads `x-shoal`, the typed form of the `shoal.*` labels. The manager checks the values. */
export function readExtension(given: unknown, place: Place): Extension {
  const labels = new Map<string, string>();
  if (!isMapping(given)) {
    if (given !== undefined && given !== null) place.refused('it must be a mapping');
    return { labels, hasTemplates: false };
  }
  const visit = (value: unknown, keys: readonly string[]): void => {
    const key = keys.join('.').replaceAll('-', '_');
    if (otherKeys.includes(key) || value === null) return;
    if (isMapping(value)) {
      for (const [child, inner] of Object.entries(value)) visit(inner, [...keys, child]);
      return;
    }
    const label = labelOfKey.get(key);
    const items: unknown[] = [value].flat();
    if (key === 'standby') {
      place.at(key).refused(`a standby belongs to a volume: set ${standbyLabel} in its labels`);
    } else if (label === undefined) {
      const nearest = nearestWord(key.slice(0, 100), [...labelOfKey.keys(), ...otherKeys]);
      place.at(...keys).refused(`unknown key: did you mean ${nearest}?`);
    } else if (items.some((item) => typeof item === 'object')) {
      place.at(...keys).refused('it must be a value or a list of values');
    } else labels.set(label, items.join(','));
  };
  visit(given, []);
  const disposable = disposablePaths(given['mounts'], place.at('mounts'));
  if (disposable.length > 0) labels.set(disposableLabel, disposable.join(','));
  const { templates = false } = given;
  if (!['true', 'false'].includes(JSON.stringify(templates).replaceAll('"', '')))
    place.at('templates').refused('it must be true or false');
  return { labels, hasTemplates: templates === true || templates === 'true' };
}

function disposablePaths(mounts: unknown, place: Place): readonly string[] {
  const entries = isMapping(mounts) ? Object.entries(mounts) : [];
  const paths = entries.flatMap(([path, value]) => (value === 'disposable' ? [path] : []));
  for (const path of paths.filter((one) => !/^\/[^,]+$/.test(one)))
    place
      .at(path)
      .refused('only an absolute path in the container, without a comma, can be disposable');
  return paths.map(containerPathOf);
}

function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
