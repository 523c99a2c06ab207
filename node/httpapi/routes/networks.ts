import { ShoalError, isShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { isPredefinedNetwork } from '../../../common/pure/network-kinds.ts';
import { encodeUtf8 } from '../../../common/pure/utf8.ts';
import type { Filters, NetworkView } from '../../../common/ports/cluster-api.ts';
import { JsonFields } from '../../../proto/http/json-fields.ts';
import type { JsonValue } from '../../../proto/http/json.ts';
import { writeNetworkResource } from '../shapes/network.ts';
import { isSwarmScoped, readNetworkSpec } from '../shapes/network-reader.ts';
import { readJsonBody } from '../body.ts';
import type { Call, Route, RouteHandler } from '../call.ts';
import { decodeJson, type EngineCalls, relayAnswer } from '../engine-calls.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { booleanParameter, filtersParameter } from '../query.ts';
import { emptyReply, jsonReply } from '../reply.ts';

const filterKeys: ReadonlySet<string> = new Set([
  'dangling',
  'driver',
  'id',
  'label',
  'name',
  'scope',
  'type',
]);

/** `/networks`: the engine's and the cluster's together. What is the engine's alone passes through. */
export function networkRoutes(parts: ApiParts, engine: EngineCalls): readonly Route[] {
  const route = (method: Route['method'], path: string, handle: RouteHandler): Route => ({
    method,
    path,
    handle,
    deadlineMs: limits.apiEngineAnswerMs,
  });
  return [
    route('GET', '/networks', async (call) => await listNetworks(parts, engine, call)),
    route('POST', '/networks/create', async (call) => await createNetwork(parts, engine, call)),
    route('GET', '/networks/:id', async (call) => await showNetwork(parts, engine, call)),
    route('DELETE', '/networks/:id', async (call) => {
      const network = await findNetwork(parts, engine, call);
      if (network === undefined) return undefined;
      await parts.control.cluster().removeNetwork(call.context, network.meta.id);
      return emptyReply(204);
    }),
  ];
}

async function listNetworks(
  { control }: ApiParts,
  engine: EngineCalls,
  call: Call,
): Promise<Response | undefined> {
  if (!control.facts().controlAvailable) return undefined;
  const filters = filtersParameter(call.request.query, filterKeys);
  const networks = await control.cluster().listNetworks(call.context);
  const shown = networks
    .filter((network) => !isPredefinedNetwork(network.meta.id) && passes(network, filters))
    .map(writeNetworkResource);
  const scopes = filters.get('scope') ?? [];
  if (scopes.length > 0 && scopes.every((scope) => scope === 'swarm')) return jsonReply(200, shown);
  const answer = await engine.ask(call, limits.apiEngineAnswerMs);
  if (answer.status !== 200) return relayAnswer(answer);
  const local = decodeJson(answer);
  return jsonReply(200, [
    ...(Array.isArray(local) ? (local as readonly JsonValue[]) : []),
    ...shown,
  ]);
}

/** Values of one filter are alternatives, but for labels, which must all be there. */
function passes({ meta, spec }: NetworkView, filters: Filters): boolean {
  const anyOf = (name: string, test: (value: string) => boolean): boolean => {
    const values = filters.get(name);
    return values === undefined || values.length === 0 || values.some(test);
  };
  return (
    anyOf('id', (value) => meta.id.startsWith(value)) &&
    anyOf('name', (value) => spec.name.includes(value)) &&
    anyOf('driver', (value) => value === (spec.driver || 'overlay')) &&
    anyOf('scope', (value) => value === 'swarm') &&
    anyOf('type', (value) => value === 'custom') &&
    anyOf('dangling', (value) => value !== 'true' && value !== '1') &&
    (filters.get('label') ?? []).every((wanted) => hasLabel(spec.labels, wanted))
  );
}

function hasLabel(labels: ReadonlyMap<string, string>, wanted: string): boolean {
  const mark = wanted.indexOf('=');
  if (mark < 0) return labels.has(wanted);
  return labels.get(wanted.slice(0, mark)) === wanted.slice(mark + 1);
}

/** The body was read to see whose network it is, so it is handed on from here. */
async function createNetwork(
  { control }: ApiParts,
  engine: EngineCalls,
  call: Call,
): Promise<Response> {
  const body = await readJsonBody(call);
  const fields = new JsonFields(body);
  if (isSwarmScoped(fields)) {
    const id = await control.cluster().createNetwork(call.context, readNetworkSpec(fields));
    return jsonReply(201, { Id: id, Warning: '' });
  }
  const bytes = encodeUtf8(JSON.stringify(body));
  return relayAnswer(await engine.ask(call, limits.apiEngineAnswerMs, bytes));
}

async function showNetwork(
  parts: ApiParts,
  engine: EngineCalls,
  call: Call,
): Promise<Response | undefined> {
  const scope = call.request.query.get('scope') ?? '';
  booleanParameter(call.request.query, 'verbose');
  if (scope === 'local') return undefined;
  const isOfSwarm = scope === 'swarm';
  const network = await findNetwork(parts, isOfSwarm ? undefined : engine, call);
  if (network !== undefined) {
    return jsonReply(200, { ...writeNetworkResource(network), Containers: {} });
  }
  if (!isOfSwarm) return undefined;
  throw new ShoalError('notFound', 'network not found', {
    fields: { kind: 'network', ref: call.params['id'] ?? '' },
  });
}

/**
 * The cluster's network of the path's name, whole id or unique prefix of an id; undefined when it has none.
 * @param engine one of its networks may have for a name what is the beginning of an id here: that one is meant. Absent where the engine's do not count.
 */
async function findNetwork(
  { control }: ApiParts,
  engine: EngineCalls | undefined,
  call: Call,
): Promise<NetworkView | undefined> {
  if (!control.facts().controlAvailable) return undefined;
  const ref = call.params['id'] ?? '';
  const isNameOfEngines = async (): Promise<boolean> =>
    engine !== undefined && (await hasNamed(engine, call, ref));
  try {
    const network = await control.cluster().getNetwork(call.context, ref);
    if (engine !== undefined && isPredefinedNetwork(network.meta.id) && ref !== network.meta.id)
      return undefined;
    const isWhole = network.meta.id === ref || network.spec.name === ref;
    return isWhole || !(await isNameOfEngines()) ? network : undefined;
  } catch (error) {
    if (isShoalError(error, 'notFound')) return undefined;
    if (isShoalError(error, 'ambiguous') && (await isNameOfEngines())) return undefined;
    throw error;
  }
}

/** True when the engine has a network of that very name. @throws ShoalError `engineUnavailable`, `timeout` */
async function hasNamed(engine: EngineCalls, call: Call, name: string): Promise<boolean> {
  const look: Call = { ...call, request: { ...call.request, method: 'GET' } };
  const answer = await engine.ask(look, limits.apiEngineMs);
  return answer.status === 200 && new JsonFields(decodeJson(answer)).text('Name') === name;
}
