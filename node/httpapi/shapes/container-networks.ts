import { isJsonObject, isNamed, parseExactJson } from '../../../common/pure/text/json.ts';
import type { JsonObject, JsonValue } from '../../../common/pure/text/json.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { BridgedNetwork, EndpointRequest } from '../../../worker/attachments/port.ts';

/** Cluster networks by the name, id or id prefix that a request uses for them. */
export type NetworksByRef = ReadonlyMap<string, BridgedNetwork>;

const builtInModes: ReadonlySet<string> = new Set(['', 'default', 'bridge', 'host', 'none']);

/** The user-defined networks that the body of `POST /containers/create` names. */
export function networkRefs(body: JsonObject): readonly string[] {
  const refs = new Set([networkMode(body), ...Object.keys(endpointsConfig(body))]);
  return [...refs].filter(isUserDefined);
}

export function isUserDefined(ref: string): boolean {
  return !builtInModes.has(ref) && !ref.startsWith('container:');
}

/** One request per cluster network in a create body, even where the body names a network both by id and by name. */
export function readEndpoints(body: JsonObject, networks: NetworksByRef): EndpointRequest[] {
  return settingsByNetwork(body, networks).map(([network, settings]) =>
    readEndpoint(network, settings),
  );
}

/** @throws ShoalError `invalidArgument` when a field has the wrong type */
export function readEndpoint(network: BridgedNetwork, settings: JsonObject): EndpointRequest {
  const address = new JsonFields(objectAt(settings, 'IPAMConfig')).text('IPv4Address');
  return { ...network, address, aliases: new JsonFields(settings).texts('Aliases') };
}

/** The `--dns` servers in a create body or an inspect response. */
export function readNameservers(container: JsonObject): readonly string[] {
  return new JsonFields(objectAt(container, 'HostConfig'), 'HostConfig').texts('Dns');
}

/** A create body with the engine's bridge networks in place of the cluster's networks, and with the cluster's DNS server. */
export function engineCreateBody(
  body: JsonObject,
  networks: NetworksByRef,
  addresses: ReadonlyMap<string, string>,
): JsonObject {
  const attached = settingsByNetwork(body, networks);
  const endpoints = Object.fromEntries([
    ...Object.entries(endpointsConfig(body)).filter(([ref]) => !networks.has(ref)),
    ...attached.map(
      ([{ network, engineName }, settings]) =>
        [engineName, engineEndpoint(settings, addresses.get(network.id) ?? '')] as const,
    ),
  ]);
  const mode = networkMode(body);
  const gateways = attached.map(([{ network }]) => network.gateway);
  return withFields(body, {
    HostConfig: withFields(objectAt(body, 'HostConfig'), {
      NetworkMode: networks.get(mode)?.engineName ?? mode,
      Dns: gateways.slice(0, 1),
    }),
    NetworkingConfig: withFields(objectAt(body, 'NetworkingConfig'), {
      EndpointsConfig: endpoints,
    }),
  });
}

/**
 * Builds the endpoint settings for the engine, without aliases: the engine's DNS would resolve them
 * itself and hide containers on other nodes.
 */
export function engineEndpoint(settings: JsonObject, address: string): JsonObject {
  return withFields(settings, {
    IPAMConfig: withFields(objectAt(settings, 'IPAMConfig'), { IPv4Address: address }),
    Aliases: null,
    DNSNames: null,
    NetworkID: '',
  });
}

/**
 * Parses a JSON object. Returns an empty one for any other input, which the engine then receives
 * and rejects.
 */
export function parseObject(text: string): JsonObject {
  try {
    const value = parseExactJson(text);
    return isJsonObject(value) ? value : {};
  } catch {
    return {};
  }
}

/** The object in field `name`, matched in any case as the engine does; empty when there is none. */
export function objectAt(object: JsonObject, name: string): JsonObject {
  const value = valueAt(object, name);
  return isJsonObject(value) ? value : {};
}

/** Returns `object` with `fields` replaced, matching names case-insensitively. */
function withFields(object: JsonObject, fields: JsonObject): JsonObject {
  const names = Object.keys(fields);
  const kept = Object.entries(object).filter(([key]) => !names.some((name) => isNamed(key, name)));
  return { ...Object.fromEntries(kept), ...fields };
}

function settingsByNetwork(
  body: JsonObject,
  networks: NetworksByRef,
): readonly (readonly [BridgedNetwork, JsonObject])[] {
  const given = new Map(Object.entries(endpointsConfig(body)));
  const byId = new Map<string, readonly [BridgedNetwork, JsonObject]>();
  for (const [ref, bridged] of networks) {
    const settings = given.get(ref);
    if (isJsonObject(settings)) byId.set(bridged.network.id, [bridged, settings]);
    else if (!byId.has(bridged.network.id)) byId.set(bridged.network.id, [bridged, {}]);
  }
  return [...byId.values()];
}

function networkMode(body: JsonObject): string {
  const mode = valueAt(objectAt(body, 'HostConfig'), 'NetworkMode');
  return typeof mode === 'string' ? mode : '';
}

function endpointsConfig(body: JsonObject): JsonObject {
  return objectAt(objectAt(body, 'NetworkingConfig'), 'EndpointsConfig');
}

function valueAt(object: JsonObject, name: string): JsonValue | undefined {
  return Object.entries(object).findLast(([key]) => isNamed(key, name))?.[1];
}
