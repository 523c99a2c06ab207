// Generates the JSON Schema with which editors complete and check `x-shoal` in a Compose file.
import { labelOfKey } from '../../common/pure/labels/label-keys.ts';
import { labelRule, serviceLabels } from '../../common/pure/labels/labels.ts';
import { routeNameRule } from '../../common/pure/routes/route-names.ts';

export const schemaPath = 'docs/reference/x-shoal.schema.json';

const scalar = { type: ['string', 'number', 'boolean'] };

function reference(name: string): object {
  return { $ref: `#/definitions/${name}` };
}

/** The alternatives for one of `words`. Compose fills a variable in before Shoal reads the value. */
function choice(words: readonly string[]): object[] {
  const booleans = words.includes('true') ? [true, false] : [];
  return [{ enum: [...booleans, ...words] }, reference('variable')];
}

/** The keys below `prefix`. Editors offer the nested form with `_`, and the patterns also accept dots and `-`. */
function mapping(prefix: string, keys: readonly string[]): object {
  const below = keys.filter((key) => key.startsWith(prefix));
  const entries = below.map((key) => [key.slice(prefix.length), reference(key)] as const);
  const patterns = entries
    .filter(([name]) => /[._]/.test(name))
    .map(([name, value]) => [`^${name.replaceAll('.', '\\.').replaceAll('_', '[-_]')}$`, value]);
  return {
    type: 'object',
    properties: Object.fromEntries(entries.filter(([name]) => !name.includes('.'))),
    ...(patterns.length > 0 && { patternProperties: Object.fromEntries(patterns) }),
    additionalProperties: false,
  };
}

function routeList(keys: readonly string[]): object {
  const route = mapping('route.', [...keys, 'route.name']);
  return {
    type: 'array',
    items: { ...route, anyOf: [{ required: ['host'] }, { required: ['auth_only'] }] },
  };
}

/** A key takes a label's value, further keys, or either, as `route` does. */
function definition(key: string, keys: readonly string[]): object {
  const hasKeys = keys.some((other) => other.startsWith(`${key}.`));
  const forms = [...(hasKeys ? [mapping(`${key}.`, keys)] : []), { type: 'null' }];
  if (key === 'route') forms.push(routeList(keys));
  const label = serviceLabels.get(labelOfKey.get(key) ?? '');
  if (label === undefined) return { anyOf: forms };
  const { name, values } = label;
  if (label.isMapping)
    return {
      description: `Sets the label ${name} to this mapping as JSON.`,
      type: ['object', 'null'],
      additionalProperties: { type: [...scalar.type, 'null'] },
    };
  const fallback = label.default === undefined ? '' : ` The default is ${label.default}.`;
  return {
    description: `Sets the label ${name}, which ${labelRule(name)}.${fallback}`,
    anyOf: [...(typeof values === 'string' ? [reference('values')] : choice(values)), ...forms],
  };
}

/** The keys that are no labels. */
const otherKeys = {
  updates: {
    description:
      'Schedules image updates: off, notify, or apply with a window, such as "apply 03:00-05:00".',
    type: 'string',
  },
  templates: {
    description: "Expands Go templates in the service's variables.",
    anyOf: choice(['true', 'false']),
  },
  mounts: {
    description:
      'Declares a path of the project as config, data or empty, or a path in the container as disposable.',
    type: ['object', 'null'],
    additionalProperties: { anyOf: choice(['config', 'data', 'empty', 'disposable']) },
  },
};

const checkpoint = {
  description: "Says whether a release first copies the stack's data.",
  anyOf: choice(['required', 'auto', 'off']),
};

export function extensionSchema(): string {
  const withParents = [...labelOfKey.keys()].flatMap((key) =>
    key.split('.').map((_, index, parts) => parts.slice(0, index + 1).join('.')),
  );
  const keys = [...new Set(withParents)].toSorted();
  const extension = {
    ...mapping('', [...keys, ...Object.keys(otherKeys)]),
    type: ['object', 'null'],
  };
  const schema = {
    $schema: 'http://json-schema.org/draft-07/schema#',
    $comment: 'Generated from common/pure/labels/labels.ts by `npm run generate`. Do not edit.',
    title: "Shoal's keys in a Compose file",
    properties: {
      'x-shoal': {
        properties: {
          cluster: {
            description: "The name of the cluster to which the project's commands go.",
            type: 'string',
          },
          updates: reference('updates'),
          checkpoint,
          'checkpoint-timeout': {
            description: 'How long an automatic checkpoint may take.',
            type: 'string',
          },
          'checkpoint-pause': {
            description: 'How long an automatic checkpoint may pause containers.',
            type: 'string',
          },
        },
      },
      services: { additionalProperties: { properties: { 'x-shoal': extension } } },
    },
    definitions: {
      variable: { type: 'string', pattern: '\\$' },
      values: { anyOf: [scalar, { type: 'array', items: scalar }] },
      'route.name': { description: `Names a route in a list. It ${routeNameRule}.`, ...scalar },
      ...otherKeys,
      ...Object.fromEntries(keys.map((key) => [key, definition(key, keys)])),
    },
  };
  return `${JSON.stringify(schema, undefined, 2)}\n`;
}
