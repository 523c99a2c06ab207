import { invalid, ShoalError, isShoalError } from '../../../common/pure/errors.ts';
import { isOverlay, isPredefinedNetwork } from '../../../common/pure/net/network-kinds.ts';
import { decodeUtf8 } from '../../../common/pure/text/utf8.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { unlessCode } from '../../../common/run/failures.ts';
import { requireRole } from '../../../manager/access/roles/require-role.ts';
import { readJsonBody } from '../body.ts';
import type { Call, Route } from '../call.ts';
import { decodeJson, type EngineCalls, relayAnswer } from '../engine-calls.ts';
import { EngineNetworks, isBridge, isOfDockerSwarm, objectsOf } from '../engine-networks.ts';
import type { Response } from '../http.ts';
import { isListed } from '../network-filters.ts';
import type { ApiParts } from '../parts.ts';
import { booleanParameter, filtersParameter } from '../query.ts';
import { emptyReply, jsonReply } from '../reply.ts';
import { isSwarmScoped, networkWarning, readNetworkSpec } from '../shapes/network-reader.ts';
import { shownOnWorker, type ShownNetwork, writeNetworkResource } from '../shapes/network.ts';
import { pruneNetworks } from './network-prune.ts';
import { deadlines } from '../../deadlines.ts';

const filterKeys: ReadonlySet<string> = new Set([
  'dangling',
  'driver',
  'id',
  'label',
  'name',
  'scope',
  'type',
]);

interface Scope {
  readonly parts: ApiParts;
  readonly engine: EngineCalls;
  readonly local: EngineNetworks;
  readonly call: Call;
}

/**
 * `/networks`: the engine's and the cluster's networks together. A request for an engine network
 * passes through.
 */
export function networkRoutes(parts: ApiParts, engine: EngineCalls): readonly Route[] {
  const route = (
    method: Route['method'],
    path: string,
    handle: (scope: Scope) => Promise<Response | undefined>,
  ): Route => ({
    method,
    path,
    role: method === 'GET' ? 'monitor' : 'operator',
    handle: async (call) =>
      await handle({ parts, engine, local: new EngineNetworks(engine, call), call }),
    deadlineMs: deadlines.engineAnswerMs,
  });
  return [
    route('GET', '/networks', listNetworks),
    route('POST', '/networks/create', createNetwork),
    {
      ...route('POST', '/networks/prune', ({ call }) => pruneNetworks(parts, engine, call)),
      role: 'admin',
    },
    route('GET', '/networks/:id', showNetwork),
    route('DELETE', '/networks/:id', removeNetwork),
  ];
}

/** Wraps a route that writes a service: a network that only the engine has is refused with 403, not reported as missing. */
export function explainingLocalNetworks(route: Route, engine: EngineCalls): Route {
  const handle: Route['handle'] = async (call) => {
    try {
      return await route.handle(call);
    } catch (error) {
      if (!isShoalError(error, 'notFound') || error.fields['kind'] !== 'network') throw error;
      if (call.caller.scope !== undefined) throw error;
      const name = String(error.fields['ref']);
      if (!(await new EngineNetworks(engine, call).isKnownToHave(name))) throw error;
      throw new ShoalError(
        'permissionDenied',
        `The network ${name} cannot be used with services. Only networks scoped to the swarm can be used, such as those created with the overlay driver.`,
      );
    }
  };
  return route.method === 'POST' ? { ...route, handle } : route;
}

async function listNetworks(scope: Scope): Promise<Response | undefined> {
  const { parts, engine, call } = scope;
  if (parts.control.facts().swarmState === 'inactive') return undefined;
  const filters = filtersParameter(call.request.query, filterKeys);
  const networks = await swarmNetworks(scope);
  const shown = networks.filter((network) => isListed(network, filters)).map(writeNetworkResource);
  const scopes = filters.get('scope') ?? [];
  const isSwarmOnly = scopes.length > 0 && scopes.every((word) => word === 'swarm');
  if (isSwarmOnly || call.caller.role !== 'admin') {
    requireStarted(parts);
    return jsonReply(200, shown);
  }
  const answer = await engine.ask(call, deadlines.engineAnswerMs);
  if (answer.status !== 200) return relayAnswer(answer);
  const local = objectsOf(decodeJson(answer)).filter(
    (network) => !isBridge(network) && !isOfDockerSwarm(network),
  );
  return jsonReply(200, [...local, ...shown]);
}

/** A manager that is starting must not report that the cluster lacks a network. */
function requireStarted({ control }: ApiParts): void {
  if (control.facts().isManagerStarting === true)
    throw new ShoalError('notSwarmManager', 'the manager of this node is starting');
}

/** On a manager all networks of the cluster; on a worker those that have a bridge on this node. */
async function swarmNetworks({ parts, local, call }: Scope): Promise<readonly ShownNetwork[]> {
  if (parts.control.facts().controlAvailable || call.caller.scope !== undefined) {
    const networks = await parts.control.cluster().listNetworks(call.context);
    return networks.filter(({ meta }) => !isPredefinedNetwork(meta.id));
  }
  const known = parts.nodeNetworks?.() ?? [];
  if (known.length === 0) return [];
  const bridges = await local.bridges();
  return known.flatMap((network) => {
    const bridge = bridges.get(network.id);
    return bridge === undefined ? [] : shownOnWorker(network, bridge.text('Created'));
  });
}

/**
 * Creates a cluster or local network. The body must be read to decide which, so this handler
 * forwards a local request to the engine itself.
 */
async function createNetwork(scope: Scope): Promise<Response> {
  const { parts, engine, local, call } = scope;
  const body = await readJsonBody(call);
  const fields = new JsonFields(body);
  const name = fields.text('Name');
  if (isSwarmScoped(fields)) {
    const api = parts.control.cluster();
    const spec = readNetworkSpec(fields);
    if (!isOverlay(spec) || spec.ingress)
      requireRole(call.caller, 'admin', 'creating an ingress network, or one that is no overlay');
    const isReserved = ['bridge', 'host', 'none'].includes(name);
    if (!isReserved && (await local.isKnownToHave(name))) throw nameTaken(name);
    const Warning = networkWarning(fields, spec);
    return jsonReply(201, { Id: await api.createNetwork(call.context, spec), Warning });
  }
  requireRole(call.caller, 'admin', "creating a network of the node's Docker Engine");
  if ((await swarmNetworks(scope)).some(({ spec }) => spec.name === name)) throw nameTaken(name);
  const bytes = new TextEncoder().encode(JSON.stringify(body));
  const answer = await engine.ask(call, deadlines.engineAnswerMs, bytes);
  // The engine leaves a driver of global scope to the managers of its own swarm.
  const isGlobal = answer.status === 503 && decodeUtf8(answer.body).includes('not a swarm manager');
  if (isGlobal && parts.control.facts().controlAvailable)
    throw await globalDriverRefusal(local, fields.text('Driver'));
  return relayAnswer(answer);
}

async function globalDriverRefusal(local: EngineNetworks, driver: string): Promise<ShoalError> {
  if (await local.hasManagedPlugin(driver))
    return new ShoalError(
      'notImplemented',
      `network plugin ${driver} has global scope, which Shoal does not support: use the overlay driver`,
    );
  return invalid(`legacy plugin ${driver} of type NetworkDriver is not supported in swarm mode`);
}

function nameTaken(name: string): ShoalError {
  return new ShoalError('nameConflict', 'network name is taken', {
    fields: { kind: 'network', name },
  });
}

async function showNetwork(scope: Scope): Promise<Response | undefined> {
  const { local, call } = scope;
  const wanted = call.request.query.get('scope') ?? '';
  booleanParameter(call.request.query, 'verbose');
  if (wanted === 'local') return undefined;
  if (call.caller.scope !== undefined) {
    // The containers on a shared network may belong to any stack.
    const own = await scope.parts.control.cluster().getNetwork(call.context, refOf(call));
    return jsonReply(200, writeNetworkResource(own));
  }
  const network = await (wanted === 'swarm' ? findInSwarm(scope) : findUnlessLocal(scope));
  if (network !== undefined) {
    const bridge = (await local.bridges()).get(network.meta.id);
    // As in swarm mode, where every node has the ingress network, its `Containers` is never null.
    const none = network.spec.ingress ? {} : null;
    const containers = bridge === undefined ? none : await local.containers(bridge);
    return jsonReply(200, { ...writeNetworkResource(network), Containers: containers });
  }
  if (wanted !== 'swarm' && call.caller.role === 'admin') return await passToEngine(scope);
  requireStarted(scope.parts);
  throw notFound(call);
}

/** Leaves the request to the engine, unless it would reach a network of the engine's own swarm. */
async function passToEngine({ parts, local, call }: Scope): Promise<undefined> {
  const isOfCluster = parts
    .nodeNetworks?.()
    .some(({ id, name }) => [id, name].includes(refOf(call)));
  if (isOfCluster === true && !(await local.isKnownToHave(refOf(call)))) requireStarted(parts);
  const isActive = parts.control.facts().swarmState !== 'inactive';
  if (isActive && (await local.isOfDockerSwarm(refOf(call)))) throw notFound(call);
  return undefined;
}

function notFound(call: Call): ShoalError {
  return new ShoalError('notFound', 'network not found', {
    fields: { kind: 'network', ref: refOf(call) },
  });
}

async function removeNetwork(scope: Scope): Promise<Response | undefined> {
  const network = await findUnlessLocal(scope);
  if (network === undefined) return await passToEngine(scope);
  if (network.spec.ingress) requireRole(scope.call.caller, 'admin', 'removing the ingress network');
  await scope.parts.control.cluster().removeNetwork(scope.call.context, network.meta.id);
  return emptyReply(204);
}

/** As `findInSwarm`, but the name of one of the engine's networks wins over an id prefix, and over the predefined `host` and `bridge`. */
async function findUnlessLocal(scope: Scope): Promise<ShownNetwork | undefined> {
  const ref = refOf(scope.call);
  try {
    const network = await findInSwarm(scope);
    if (network === undefined || network.meta.id === ref) return network;
    if (isPredefinedNetwork(network.meta.id)) return undefined;
    return network.spec.name === ref || !(await scope.local.hasNamed(ref)) ? network : undefined;
  } catch (error) {
    if (isShoalError(error, 'ambiguous') && (await scope.local.hasNamed(ref))) return undefined;
    throw error;
  }
}

/** The cluster's network with the name, id or unique id prefix in the path. */
async function findInSwarm(scope: Scope): Promise<ShownNetwork | undefined> {
  const { control } = scope.parts;
  const ref = refOf(scope.call);
  if (!control.facts().controlAvailable) {
    const networks = await swarmNetworks(scope);
    const prefixed = networks.filter(({ meta }) => meta.id.startsWith(ref));
    const named = networks.find(({ spec }) => spec.name === ref);
    return named ?? (prefixed.length === 1 ? prefixed[0] : undefined);
  }
  return await unlessCode('notFound', control.cluster().getNetwork(scope.call.context, ref));
}

function refOf({ params }: Call): string {
  return params['id'] ?? '';
}
