// Describes the table of `/shoal` routes in OpenAPI 3.1 and as a page. The schemas come from TypeScript's own view of the types.
import { join } from 'node:path';
import { API, type Checker, SymbolFlags, type Type, TypeFlags } from 'typescript/sync';
import { stackRules } from '../../node/httpapi/access/stack-routes.ts';
import { type ShoalRoute, shoalRoutes } from '../../proto/http/shoal-routes.ts';
import { readText, root } from './repository.ts';

type Schema = Readonly<Record<string, unknown>>;

/** Converts types to JSON Schema. An interface becomes a reference into `named`. */
class Schemas {
  readonly named: Record<string, Schema> = {};
  readonly #ids = new Map<string, number>();
  readonly #checker: Checker;

  constructor(checker: Checker) {
    this.#checker = checker;
  }

  member(type: Type | undefined, name: string): Type | undefined {
    const symbol = type && this.#checker.getPropertyOfType(type, name);
    return symbol && this.#checker.getNonNullableType(this.#checker.getTypeOfSymbol(symbol));
  }

  /** The `content` of a request or a response. */
  content(type: Type): object {
    const name = type.getSymbol()?.name;
    if (name === 'Uint8Array') return { 'application/octet-stream': {} };
    if (name !== 'AsyncIterable') return { 'application/json': { schema: this.of(type) } };
    return { 'application/json': { 'x-line-schema': this.#item(type) } };
  }

  of(type: Type): Schema {
    const checker = this.#checker;
    if (type.flags & (TypeFlags.String | TypeFlags.Number | TypeFlags.Boolean))
      return { type: checker.typeToString(type) };
    if (type.flags & TypeFlags.Unknown) return {};
    if (type.flags & TypeFlags.Null) return { type: 'null' };
    if (type.isLiteralType()) return { type: typeof type.value, enum: [type.value] };
    if (type.isUnionType()) {
      const cases = type.getTypes();
      if (!cases.every((each) => each.isStringLiteralType()))
        return { anyOf: cases.map((each) => this.of(each)) };
      return { type: 'string', enum: cases.map((each) => each.value) };
    }
    if (checker.isArrayType(type)) return { type: 'array', items: this.#item(type) };
    if (checker.isTupleType(type))
      return {
        type: 'array',
        prefixItems: checker.getTypeArguments(type).map((each) => this.of(each)),
      };
    if (!type.isObjectType() && !type.isIntersectionType())
      throw new Error(`the type ${checker.typeToString(type)} has no JSON schema`);
    const symbol = type.isClassOrInterface() ? type.getSymbol() : undefined;
    if (symbol === undefined) return this.object(type);
    if (!this.#ids.has(symbol.name)) {
      this.#ids.set(symbol.name, type.id);
      this.named[symbol.name] = { ...this.#description(symbol), ...this.object(type) };
    }
    if (this.#ids.get(symbol.name) !== type.id) throw new Error(`two types are ${symbol.name}`);
    return { $ref: `#/components/schemas/${symbol.name}` };
  }

  object(type: Type): Schema {
    const [index] = this.#checker.getIndexInfosOfType(type);
    if (index) return { type: 'object', additionalProperties: this.of(index.valueType) };
    const fields = this.#checker.getPropertiesOfType(type);
    const schemaOf = (field): Schema => ({
      ...this.#description(field),
      ...this.of(this.member(type, field.name)),
    });
    const properties = Object.fromEntries(fields.map((field) => [field.name, schemaOf(field)]));
    const required = fields.filter(({ flags }) => !(flags & SymbolFlags.Optional));
    return { type: 'object', properties, required: required.map(({ name }) => name) };
  }

  #item(list: Type): Schema {
    return this.of(this.#checker.getTypeArguments(list)[0]);
  }

  #description(symbol): Schema {
    return { description: this.#checker.getDocumentationCommentOfSymbol(symbol) || undefined };
  }
}

const message = { type: 'object', properties: { message: { type: 'string' } } };
const failure = { description: 'An error', content: { 'application/json': { schema: message } } };
const token = { type: 'http', scheme: 'bearer' };
const securitySchemes = { token, certificate: { type: 'mutualTLS' } };

const pageHead = `# The Shoal API

<!-- Generated from proto/http/shoal-routes.ts by \`npm run generate\`. Do not edit. -->

Besides the Docker Engine API, the daemon serves these routes on its socket and on the [remote API](../guides/remote-api.md), where a caller needs at least the given [role](roles.md). A stack token may call only the routes that name a role in its column.
[openapi.json](openapi.json) describes every request and response. \`{id}\` is an id or a name. An error is a JSON object with a \`message\`, and the response header \`shoal-error\` has its code. Later releases may add fields and values.

| route | query | role | stack token | what it does |
|---|---|---|---|---|
`;

const pageTail = `
## The terminal's WebSocket

On the remote API, \`GET /shoal/tasks/{id}/terminal\` opens a WebSocket to [a shell](../guides/dashboard.md#a-shell-in-a-task) in the task with that id. It needs the admin role.
Offer the subprotocol \`shoal.terminal.v1\`. A browser cannot set headers, so it also offers \`shoal.bearer.\` followed by its token in base64url without padding.
Binary messages are the terminal's bytes, and text messages are JSON:

| from | message | meaning |
|---|---|---|
| client | \`{"Rows": 24, "Columns": 80, "Command": ["psql"]}\` | The first one starts the command; without \`Command\`, bash or sh. Later ones resize. |
| server | \`{"Started": true}\` | The terminal is attached. |
| both | \`{"Ack": 512}\` | That many more bytes were processed. Output pauses at 128 KiB without an \`Ack\`, and more than 64 KiB of input without one ends the terminal. |
| server | \`{"Ended": "the command exited with code 3", "ExitCode": 3}\` | The last message. A refusal, such as for the role, has no \`ExitCode\`. |
`;

/** The role that a stack token needs for a route, or an empty text if the route is closed to it. */
export function stackRoleOf(key: string, role: string): string {
  const rule = stackRules[key];
  if (rule === undefined) return '';
  // A stack token has at least the role `read-only`.
  return rule.role ?? (role === 'monitor' ? 'read-only' : role);
}

/** The texts of the generated files, by path. */
export function apiReference(): Record<string, string> {
  const api = new API({ cwd: root });
  using _ = { [Symbol.dispose]: () => api.close() };
  const config = join(root, 'tsconfig/pure.json');
  const file = 'proto/http/shoal-routes.ts';
  const { checker } = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config);
  const table = checker.getTypeAtPosition(
    join(root, file),
    readText(file).indexOf('shoalRoutes ='),
  );
  const schemas = new Schemas(checker);
  const paths = {};
  let page = pageHead;
  for (const [key, route] of Object.entries(shoalRoutes)) {
    const [method, path] = key.replaceAll(/\**:(\w+)/g, '{$1}').split(' ');
    const summary = checker.getDocumentationCommentOfSymbol(checker.getPropertyOfType(table, key));
    const types = schemas.member(schemas.member(table, key), 'types');
    const details = operation(schemas, path, route, types);
    (paths[path] ??= {})[method.toLowerCase()] = { summary, 'x-role': route.role, ...details };
    const query = details.parameters.flatMap((one) =>
      one.in === 'query' ? `\`${one.name}\`` : [],
    );
    page += `| \`${method} ${path}\` | ${query.join(', ')} | ${route.role} | ${stackRoleOf(key, route.role)} | ${summary} |\n`;
  }
  const info = { title: 'Shoal API', version: JSON.parse(readText('package.json')).version };
  const security = Object.keys(securitySchemes).map((name) => ({ [name]: [] }));
  const components = { securitySchemes, responses: { Error: failure }, schemas: schemas.named };
  const json = JSON.stringify({ openapi: '3.1.0', info, security, paths, components }, null, 2);
  return { 'docs/reference/api.md': page + pageTail, 'docs/reference/openapi.json': `${json}\n` };
}

function operation(schemas: Schemas, path: string, { status = 200 }: ShoalRoute, types: Type) {
  const input = schemas.member(types, 'input');
  const query = schemas.member(input, 'query');
  const body = schemas.member(input, 'body');
  const { properties = {}, required = [] } = query ? schemas.object(query) : {};
  const content = status === 204 ? undefined : schemas.content(schemas.member(types, 'response'));
  const inPath = { in: 'path', required: true, schema: { type: 'string' } };
  const inQuery = ([name, schema]) => ({
    name,
    in: 'query',
    required: required.includes(name),
    schema,
  });
  const parameters = [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => ({ name, ...inPath }));
  const error = { $ref: '#/components/responses/Error' };
  return {
    parameters: [...parameters, ...Object.entries(properties).map(inQuery)],
    requestBody: body && { required: true, content: schemas.content(body) },
    responses: { [status]: { description: 'Success', content }, default: error },
  };
}
