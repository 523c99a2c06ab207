// Compares the loader's table of keys with the schema of the Compose specification, which is outside the repository.
import { readFileSync } from 'node:fs';

import { expect, test } from 'vitest';

import { project } from '../../cli/compose/load/project-keys.ts';
import type { Shape } from '../../cli/compose/load/shape.ts';
import { referencePath } from '../lib/reference-files.ts';

interface Schema {
  readonly $ref?: string;
  readonly $defs?: Record<string, Schema>;
  readonly oneOf?: Schema[];
  readonly allOf?: Schema[];
  readonly type?: string | string[];
  readonly enum?: string[];
  readonly required?: string[];
  readonly items?: Schema;
  readonly properties?: Record<string, Schema>;
  readonly patternProperties?: Record<string, Schema>;
}

const schemaPath = referencePath('compose/compose-spec.json');

/** Lists the keys, forms and words in which `shape` differs from `schema`. */
function differences(root: Schema, schema: Schema, shape: Shape, path: string): string[] {
  const formsOf = (one: Schema): Schema[] => {
    const target = root.$defs?.[one.$ref?.split('/').at(-1) ?? ''];
    if (target) return formsOf(target);
    if (!one.allOf) return one.oneOf?.flatMap(formsOf) ?? [one];
    const parts = [one, ...one.allOf.flatMap(formsOf)];
    return [{ ...one, properties: Object.assign({}, ...parts.map((part) => part.properties)) }];
  };
  const below = (child: Schema | undefined, known: Shape | undefined, key: string): string[] =>
    // A deploy refuses jobs, whatever their keys.
    child && known && path !== '.jobs' ? differences(root, child, known, `${path}.${key}`) : [];
  return formsOf(schema).flatMap((form) => {
    const { properties = {}, patternProperties = {}, required = [] } = form;
    const types = [form.type ?? []].flat();
    const ours = form.properties ? Object.keys(shape.fields ?? {}) : [];
    const keys = new Set(ours).symmetricDifference(new Set(Object.keys(properties)));
    const named = Object.entries(patternProperties).find(([pattern]) => pattern !== '^x-')?.[1];
    return [
      ...[...keys].map((key) => `${path}.${key} is only on one side`),
      ...types.filter((type) => !accepts(shape, type)).map((type) => `${path} refuses ${type}`),
      ...(form.enum ?? [])
        .filter((word) => !acceptsWord(shape, word))
        .map((word) => `${path} refuses ${word}`),
      ...required
        .filter((key) => shape.required?.includes(key) !== true)
        .map((key) => `${path}.${key} is optional`),
      ...Object.entries(properties).flatMap(([key, child]) =>
        below(child, shape.fields?.[key], key),
      ),
      ...below(named, shape.entry, '*'),
      ...below(form.items, shape.item, '[]'),
    ];
  });
}

function accepts(
  { scalar, item, fields, entry, expand, isNullable }: Shape,
  type: string,
): boolean {
  if (type === 'object') return (fields ?? entry) !== undefined;
  if (expand !== undefined) return true;
  if (type === 'null') return isNullable === true;
  return (type === 'array' ? item : scalar) !== undefined;
}

function acceptsWord({ scalar }: Shape, word: string): boolean {
  try {
    return scalar === undefined || scalar(word, undefined as never) === word;
  } catch {
    return false;
  }
}

test.skipIf(schemaPath === undefined)(
  'the table has the keys and forms of the specification',
  { tags: ['shared'] },
  () => {
    const schema = JSON.parse(readFileSync(schemaPath, 'utf8')) as Schema;
    // A schema from before `jobs` also lacks the other keys that came by commit 24017bb.
    const later = /^(?:\.jobs|.*\.(?:umask|use_service_name_alias|pre_start\.\[\]\.\w+)) is only/;
    const known = Object.keys(schema.properties).includes('jobs');
    const found = differences(schema, schema, project, '');
    expect(found.filter((line) => known || !later.test(line))).toEqual([
      // The schema gives this key the type of labels, but a context without a location means nothing.
      '.services.*.build.additional_contexts.* refuses null',
    ]);
  },
);
