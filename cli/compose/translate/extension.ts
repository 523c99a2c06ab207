import { nearWord } from '../../../common/pure/text/edit-distance.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { labelOfKey } from '../../../common/pure/labels/label-keys.ts';
import {
  disposableLabel,
  isAllowedWord,
  labelRule,
  serviceLabels,
  standbyLabel,
} from '../../../common/pure/labels/labels.ts';
import { flagOf } from '../load/values.ts';
import type { Place } from './findings.ts';
import {
  makesRoute,
  routeLabel,
  isRouteName,
  routeNameRule,
} from '../../../common/pure/routes/route-names.ts';

/** A service's `x-shoal`. */
export interface Extension {
  readonly labels: ReadonlyMap<string, string>;
  /** Go templates in variables are expanded, as in a stack file. */
  readonly hasTemplates: boolean;
}

/** The keys of the project's own `x-shoal`. */
export const projectKeys: readonly string[] = [
  'cluster',
  'updates',
  'checkpoint',
  'checkpoint-timeout',
  'checkpoint-pause',
];

/** A service's keys that are no labels. `mounts` classifies paths. */
export const serviceKeys: readonly string[] = ['templates', 'mounts', 'updates'];

/** True for a key of a service's `x-shoal`, or for the first part of one. */
export function isServiceKey(given: string): boolean {
  const start = `${given.replaceAll('-', '_')}.`;
  return [...labelOfKey.keys(), ...serviceKeys].some((key) => `${key}.`.startsWith(start));
}

/** Reads `x-shoal`, the typed form of the `shoal.*` labels. The manager checks the values. */
export function readExtension(given: unknown, place: Place): Extension {
  const labels = new Map<string, string>();
  if (!isMapping(given)) {
    if (given !== undefined && given !== null) place.refused('it must be a mapping');
    return { labels, hasTemplates: false };
  }
  for (const [label, value] of labelsAt(given, [], place)) labels.set(label, value);
  const disposable = disposablePaths(given['mounts'], place.at('mounts'));
  if (disposable.length > 0) labels.set(disposableLabel, disposable.join(','));
  const hasTemplates = flagOf(given['templates'] ?? false);
  if (hasTemplates === undefined) place.at('templates').refused('it must be true or false');
  return { labels, hasTemplates: hasTemplates === true };
}

/** The labels for the value of `keys`, which stands at `place`. */
function labelsAt(value: unknown, keys: readonly string[], place: Place): [string, string][] {
  const key = keys.join('.').replaceAll('-', '_');
  if (serviceKeys.includes(key) || value === null) return [];
  const label = labelOfKey.get(key);
  if (label !== undefined && serviceLabels.get(label)?.isMapping) {
    if (isMapping(value)) return [[label, JSON.stringify(value)]];
    place.refused('it must be a mapping');
    return [];
  }
  if (isMapping(value)) {
    const fault = mappingFault(key);
    if (fault === undefined)
      return Object.entries(value).flatMap(([child, inner]) =>
        labelsAt(inner, [...keys, child], place.at(child)),
      );
    place.refused(fault);
    return [];
  }
  const items: unknown[] = [value].flat();
  if (key === 'route' && items.some(isMapping)) return labelsOfRoutes(items, place);
  if (key === 'standby') {
    place.refused(`a standby belongs to a volume: set ${standbyLabel} in its labels`);
  } else if (label === undefined) {
    const known = [...labelOfKey.keys(), ...serviceKeys];
    const near = known.find((one) => one.startsWith(`${key}.`)) ?? nearWord(key, known);
    place.refused(near === undefined ? 'unknown key' : `unknown key: did you mean ${near}?`);
  } else if (items.some((item) => typeof item === 'object')) {
    place.refused('it must be a value or a list of values');
  } else return [[label, wordOf(label, items.join(','))]];
  return [];
}

/** Turns a boolean such as `yes` into the label's word. A text that the label allows stays as deployed specs have it. */
function wordOf(label: string, text: string): string {
  if (isAllowedWord(label, text.trim().toLowerCase())) return text;
  const word = String(flagOf(text));
  return isAllowedWord(label, word) ? word : text;
}

/** Says what is wrong with a mapping at `key`, if its own keys are not the cause. */
function mappingFault(key: string): string | undefined {
  const known = [...labelOfKey];
  if (key === '' || known.some(([other]) => other.startsWith(`${key}.`))) return undefined;
  const label = labelOfKey.get(key);
  if (label !== undefined) return `it takes a string, not a mapping, and ${labelRule(label)}`;
  const mappings = known.flatMap(([other, name]) =>
    serviceLabels.get(name)?.isMapping ? other : [],
  );
  const near = nearWord(key, mappings);
  return near && `unknown key: did you mean ${near}?`;
}

/** Without a `name`, the first route has the plain labels, and each other one is named after its position. */
function labelsOfRoutes(items: readonly unknown[], list: Place): [string, string][] {
  const names = new Set<string>();
  return items.flatMap((item, index) => {
    const place = list.at(index);
    const { name: given, ...keys } = isMapping(item) ? item : {};
    const position = index === 0 ? '' : String(index + 1);
    const name = typeof given === 'string' || typeof given === 'number' ? String(given) : position;
    const labels = labelsAt(keys, ['route'], place);
    if (given !== undefined && !isRouteName(name)) place.at('name').refused(`it ${routeNameRule}`);
    else if (names.has(name)) place.refused(`two routes have the name ${name}`);
    else if (!makesRoute(new Map(labels)))
      place.refused('each route in a list must be a mapping with a host');
    names.add(name);
    return labels.map(([label, value]): [string, string] => [routeLabel(label, name), value]);
  });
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

export function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
