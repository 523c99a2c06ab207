// Joins the texts of the keys of `x-shoal` with what their labels say.
import { type KnownLabel, serviceLabels } from '../../../../common/pure/labels/labels.ts';
import { labelOfKey } from '../../../../common/pure/labels/label-keys.ts';
import {
  commandKeys,
  composeKeys,
  type KeyText,
  type KeyTexts,
  projectTexts,
  serviceTexts,
} from './key-texts.ts';

/** All texts are Markdown, with links that are relative to docs/reference. */
export interface KeyDescription {
  readonly key: string;
  readonly about: string;
  readonly type: string;
  readonly default: string;
  readonly label: KnownLabel | undefined;
  /** Part of a Compose file from its top level, or a command. */
  readonly example: string;
}

export interface KeySection {
  readonly heading: string;
  /** Where the section's keys are written. */
  readonly place: 'project' | 'service' | 'compose' | 'command';
  readonly keys: readonly KeyDescription[];
}

const parents = {
  project: ['x-shoal'],
  service: ['services', 'web', 'x-shoal'],
  compose: ['services', 'web'],
  command: [],
} as const;

export const keySections: readonly KeySection[] = [
  section('The whole project', 'project', projectTexts),
  ...Object.entries(serviceTexts).map(([heading, texts]) => section(heading, 'service', texts)),
  section('Set by ordinary Compose keys', 'compose', composeKeys),
  section('Set by commands', 'command', commandKeys),
];

function section(heading: string, place: KeySection['place'], texts: KeyTexts): KeySection {
  const keys = Object.entries(texts).map(([key, text]) => describe(key, text, parents[place]));
  return { heading, place, keys };
}

function describe(key: string, text: KeyText, path: readonly string[]): KeyDescription {
  const label = serviceLabels.get(labelOfKey.get(key) ?? '');
  return {
    key,
    about: text.about,
    type: text.type ?? labelType(label),
    default: text.default ?? labelFallback(label),
    label,
    example: path.reduceRight(
      (inner, parent) => `${parent}:\n${inner.replaceAll(/^/gm, '  ')}`,
      text.example,
    ),
  };
}

export function labelType(label: KnownLabel | undefined): string {
  const values = label?.values ?? '';
  if (typeof values === 'string') return values;
  return values
    .map((word) => `\`${word}\``)
    .join(', ')
    .replace(/, (?=[^,]*$)/, ' or ');
}

export function labelFallback(label: KnownLabel | undefined): string {
  return label?.default === undefined ? 'not set' : `\`${label.default}\``;
}

/** The page that explains a label, relative to docs/reference. */
export function labelPage({ page }: KnownLabel): string {
  return page.startsWith('../') ? page.replace('../reference/', '') : `../guides/${page}`;
}
