import { ShoalError } from '../../../common/pure/errors.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { isJsonObject, type JsonObject } from '../../../common/pure/text/json.ts';
import type { BridgedNetwork, ContainerAttachments } from '../../../worker/attachments/port.ts';
import { readBody, readJsonBody } from '../body.ts';
import type { Route } from '../call.ts';
import { decodeJson, type EngineAnswer, type EngineCalls, relayAnswer } from '../engine-calls.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { encodeText } from '../reply.ts';
import {
  engineCreateBody,
  engineEndpoint,
  isUserDefined,
  networkRefs,
  objectAt,
  parseObject,
  readEndpoint,
  readEndpoints,
  readNameservers,
} from '../shapes/container-networks.ts';
import { maxApiBodyBytes } from '../limits.ts';
import { checkComposeProject, type Scope } from './compose-guard.ts';
import { deadlines } from '../../deadlines.ts';

const decoder = new TextDecoder();

/**
 * Routes that connect a container to an attachable network or disconnect it. Outside a swarm they
 * all pass through to the engine.
 */
export function attachmentRoutes(parts: ApiParts, engine: EngineCalls): readonly Route[] {
  const route = (
    method: Route['method'],
    path: string,
    handle: (scope: Scope) => Promise<Response | undefined>,
  ): Route => ({
    method,
    path,
    role: 'admin',
    deadlineMs: undefined,
    handle: async (call) => {
      const attachments = parts.attachments?.();
      return attachments && (await handle({ attachments, engine, call }));
    },
  });
  return [
    route('POST', '/containers/create', createContainer),
    route('DELETE', '/containers/:id', removeContainer),
    route('POST', '/networks/:id/connect', connect),
    route('POST', '/networks/:id/disconnect', disconnect),
  ];
}

async function createContainer(scope: Scope): Promise<Response | undefined> {
  const { attachments, engine, call } = scope;
  if (Number(call.request.headers.get('content-length')) > maxApiBodyBytes) return undefined;
  const bytes = await readBody(call);
  const body = parseObject(decoder.decode(bytes));
  await checkComposeProject(scope, body);
  const networks = new Map<string, BridgedNetwork>();
  for (const ref of networkRefs(body)) {
    const network = await findAttachable(scope, ref);
    if (network !== undefined) networks.set(ref, network);
  }
  if (networks.size === 0) return relayAnswer(await engine.forward(call, { body: bytes }));
  const request = {
    containerName: (call.request.query.get('name') ?? '').replace(/^\//, ''),
    nameservers: withoutGateways(attachments, readNameservers(body)),
    endpoints: readEndpoints(body, networks),
  };
  return await attachments.attach(
    request,
    async (addresses) => {
      const rewritten = encodeJson(engineCreateBody(body, networks, addresses));
      const answer = await engine.forward(call, { body: rewritten });
      const containerId = answer.status === 201 ? fieldsOf(answer).text('Id') : undefined;
      return { result: relayAnswer(answer), containerId };
    },
    call.context.signal,
  );
}

/**
 * Removes a container, and responds only after its cluster addresses are released, so that an
 * immediate `network rm` succeeds.
 */
async function removeContainer(scope: Scope): Promise<Response | undefined> {
  const { attachments, engine, call } = scope;
  const ref = call.params['id'] ?? '';
  const isAttached = attachments
    .held()
    .some(({ containerId, containerName }) => containerName === ref || containerId.startsWith(ref));
  if (!isAttached) return undefined;
  const answer = await engine.forward(call);
  await attachments.sync(call.context.signal);
  return relayAnswer(answer);
}

async function connect(scope: Scope): Promise<Response | undefined> {
  const { attachments, engine, call } = scope;
  const network = await findAttachable(scope, call.params['id'] ?? '');
  if (network === undefined) return undefined;
  const json = await readJsonBody(call);
  const ref = new JsonFields(json).text('Container');
  if (ref === '') throw new ShoalError('invalidArgument', 'Container must name a container');
  const inspected = await engineGet(scope, `/containers/${encodeURIComponent(ref)}/json`);
  if (inspected.status !== 200) return relayAnswer(inspected);
  const container = parseObject(decoder.decode(inspected.body));
  const id = new JsonFields(container).text('Id');
  const settings = objectAt(isJsonObject(json) ? json : {}, 'EndpointConfig');
  const request = {
    containerName: new JsonFields(container).text('Name').replace(/^\//, ''),
    nameservers:
      attachments.held().find(({ containerId }) => containerId === id)?.nameservers ??
      withoutGateways(attachments, readNameservers(container)),
    endpoints: [readEndpoint(network, settings)],
  };
  return await attachments.attach(
    request,
    async (addresses) => {
      const endpoint = engineEndpoint(settings, addresses.get(network.network.id) ?? '');
      const answer = await engine.forward(call, {
        path: `/networks/${encodeURIComponent(network.engineName)}/connect`,
        body: encodeJson({ Container: id, EndpointConfig: endpoint }),
      });
      return { result: relayAnswer(answer), containerId: answer.status === 200 ? id : undefined };
    },
    call.context.signal,
  );
}

/**
 * Disconnects a container from a cluster network. Works without a manager: the address is released
 * once one is reachable.
 */
async function disconnect(scope: Scope): Promise<Response | undefined> {
  const { attachments, engine, call } = scope;
  const ref = call.params['id'] ?? '';
  const known = attachments.knownNetworks();
  const prefixed = known.filter(({ network }) => network.id.startsWith(ref));
  const found =
    known.find(({ network }) => network.name === ref) ??
    (prefixed.length === 1 ? prefixed[0] : undefined);
  if (found === undefined || (await isLocal(scope, ref))) return undefined;
  const path = `/networks/${encodeURIComponent(found.engineName)}/disconnect`;
  const answer = await engine.forward(call, { path, body: await readBody(call) });
  await attachments.sync(call.context.signal);
  return relayAnswer(answer);
}

/**
 * Returns the cluster network that `ref` names, or undefined if the engine should resolve `ref`.
 * @throws ShoalError `permissionDenied` if the network is not attachable
 */
async function findAttachable(scope: Scope, ref: string): Promise<BridgedNetwork | undefined> {
  if (!isUserDefined(ref) || (await isLocal(scope, ref))) return undefined;
  const found = await scope.attachments.findNetwork(ref, scope.call.context.signal);
  if (found === undefined || found.network.attachable) return found;
  throw new ShoalError('permissionDenied', `network ${ref} not manually attachable`, {
    fields: { attachTo: ref },
  });
}

/** A local network's name wins over a cluster network's name, which wins over a prefix of a local network's id. */
async function isLocal(scope: Scope, ref: string): Promise<boolean> {
  const answer = await engineGet(scope, `/networks/${encodeURIComponent(ref)}`);
  if (answer.status !== 200) return false;
  if (fieldsOf(answer).text('Name') === ref) return true;
  return !scope.attachments.knownNetworks().some(({ network }) => network.name === ref);
}

async function engineGet({ engine, call }: Scope, path: string): Promise<EngineAnswer> {
  const request = {
    ...call.request,
    method: 'GET',
    path,
    query: new URLSearchParams(),
    headers: new Map(),
  };
  return await engine.ask({ ...call, request }, deadlines.engineAnswerMs);
}

/** Tools that recreate a container from `docker inspect` send our own DNS server back. It must not forward to itself. */
function withoutGateways(
  attachments: ContainerAttachments,
  nameservers: readonly string[],
): readonly string[] {
  const gateways = new Set(attachments.knownNetworks().map(({ network }) => network.gateway));
  return nameservers.filter((server) => !gateways.has(server));
}

function fieldsOf(answer: EngineAnswer): JsonFields {
  return new JsonFields(decodeJson(answer));
}

function encodeJson(value: JsonObject): Uint8Array {
  return encodeText(JSON.stringify(value));
}
