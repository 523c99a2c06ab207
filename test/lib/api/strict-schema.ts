import { isJsonObject, type JsonObject, type JsonValue } from '../../../common/pure/text/json.ts';

/** The schema id under which the validator knows all of Docker's API type definitions. */
export const definitionsId = 'definitions';

const kept = [
  'enum',
  'format',
  'maxItems',
  'maxLength',
  'maximum',
  'minItems',
  'minLength',
  'minimum',
  'pattern',
  'required',
  'type',
] as const;

/**
 * Converts a Swagger 2.0 schema to a JSON Schema that rejects undefined fields. `allOf` parts are
 * merged into one object, and `x-nullable` fields may be null.
 * @param definitions the schemas that `$ref` refers to.
 */
export function strictSchema(schema: JsonObject, definitions: JsonObject): JsonObject {
  const plain = plainSchema(schema, definitions);
  return schema['x-nullable'] === true ? { anyOf: [{ type: 'null' }, plain] } : plain;
}

function plainSchema(schema: JsonObject, definitions: JsonObject): JsonObject {
  const name = refName(schema);
  if (name !== undefined) return { $ref: `${definitionsId}#/definitions/${name}` };
  const parts = schema['allOf'];
  if (Array.isArray(parts))
    return strictSchema(joined(parts as readonly JsonValue[], definitions), definitions);
  const strict: Record<string, JsonValue> = {};
  for (const key of kept) {
    const value = schema[key];
    if (value !== undefined) strict[key] = value;
  }
  const { properties, items, additionalProperties } = schema;
  if (isJsonObject(properties)) {
    strict['properties'] = mapSchemas(properties, definitions);
    strict['additionalProperties'] = false;
  }
  if (isJsonObject(items)) strict['items'] = strictSchema(items, definitions);
  if (isJsonObject(additionalProperties)) {
    strict['additionalProperties'] = strictSchema(additionalProperties, definitions);
  }
  return strict;
}

/** Converts each Swagger schema of a map to a JSON Schema that rejects undefined fields. */
export function mapSchemas(schemas: JsonObject, definitions: JsonObject): JsonObject {
  const entries = Object.entries(schemas).map(([key, schema]): [string, JsonValue] => [
    key,
    isJsonObject(schema) ? strictSchema(schema, definitions) : {},
  ]);
  return Object.fromEntries(entries);
}

/**
 * Merges the properties and required fields of `allOf` parts into one object schema. A single part
 * is returned unchanged.
 */
function joined(parts: readonly JsonValue[], definitions: JsonObject): JsonObject {
  const resolvedParts = parts.filter(isJsonObject).map((part) => resolved(part, definitions));
  const [only, second] = resolvedParts;
  if (only !== undefined && second === undefined) return only;
  const properties: Record<string, JsonValue> = {};
  const required: JsonValue[] = [];
  for (const part of resolvedParts) {
    Object.assign(properties, part['properties'] ?? {});
    required.push(...((part['required'] ?? []) as readonly JsonValue[]));
  }
  return { type: 'object', properties, ...(required.length > 0 ? { required } : {}) };
}

/** Resolves a schema by following `$ref` and merging `allOf` parts. */
export function resolved(schema: JsonObject, definitions: JsonObject): JsonObject {
  const name = refName(schema);
  if (name !== undefined) {
    const target = definitions[name];
    return isJsonObject(target) ? resolved(target, definitions) : {};
  }
  const parts = schema['allOf'];
  return Array.isArray(parts) ? joined(parts as readonly JsonValue[], definitions) : schema;
}

/** The type name that a schema refers to: `X` for `{$ref: '#/definitions/X'}`. */
function refName(schema: JsonObject): string | undefined {
  const ref = schema['$ref'];
  return typeof ref === 'string' ? ref.replace('#/definitions/', '') : undefined;
}
