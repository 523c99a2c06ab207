import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import type { InitRequest, JoinRequest } from '../../../proto/ports/node-control.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { readClusterSpec, readGivenRoot, writeCluster } from '../shapes/cluster.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { isJsonObject, type JsonValue } from '../../../common/pure/text/json.ts';
import { refuseUnsupportedCluster } from '../../../proto/http/unsupported.ts';
import { availabilityNames } from '../shapes/enum-names.ts';
import { readJsonBody } from '../body.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { booleanParameter, flagParameter, versionParameter } from '../query.ts';
import { emptyReply, jsonReply } from '../reply.ts';
import { deadlines } from '../../deadlines.ts';
import { shoalRoute } from '../shoal-route.ts';
import { checkClusterName } from '../../../common/pure/cluster/cluster-name.ts';
import { type Call, type Route, timedRoute } from '../call.ts';

/** `/swarm` and `/shoal/cluster`: the cluster itself, and this node's membership. */
export function swarmRoutes(parts: ApiParts): readonly Route[] {
  const { control } = parts;
  return [
    timedRoute('POST', '/swarm/init', 'admin', (call) => initSwarm(parts, call)),
    // `join` ends sooner by itself, with an error that says whether it continues in the background.
    {
      ...timedRoute('POST', '/swarm/join', 'admin', (call) => joinSwarm(parts, call)),
      deadlineMs: deadlines.longRequestMs,
    },
    timedRoute('POST', '/swarm/leave', 'admin', async ({ request, context }) => {
      const Warnings = await control.leave(context, flagParameter(request.query, 'force'));
      return Warnings.length === 0 ? emptyReply(200) : jsonReply(200, { Warnings });
    }),
    timedRoute('GET', '/swarm', 'monitor', (call) => showSwarm(parts, call)),
    timedRoute('POST', '/swarm/update', 'admin', (call) => updateSwarm(parts, call)),
    timedRoute('GET', '/swarm/unlockkey', 'admin', async ({ context }) => {
      return jsonReply(200, { UnlockKey: await control.cluster().getUnlockKey(context) });
    }),
    timedRoute('POST', '/swarm/unlock', 'admin', async (call) => {
      const key = new JsonFields(await readJsonBody(call)).text('UnlockKey');
      await control.unlock(call.context, key);
      return emptyReply(200);
    }),
    shoalRoute('GET /shoal/cluster', async ({ context }) => {
      const { meta, spec } = await control.cluster().getCluster(context);
      return { ID: meta.id, Name: spec.clusterName };
    }),
    shoalRoute('POST /shoal/cluster/rename', async ({ context, body }) => {
      await control.cluster().renameCluster(context, (await body()).text('Name'));
    }),
  ];
}

async function initSwarm({ control }: ApiParts, call: Call): Promise<Response> {
  const body = await readJsonBody(call);
  const isForced = new JsonFields(body).flag('ForceNewCluster');
  if (!isForced) requireInactive(control);
  const request = readInitRequest(body);
  if (isForced && request.encrypt === true)
    throw invalid(
      '--force-new-cluster keeps encryption as it is: leave out --encrypt, and run "shoal encryption on" afterwards',
    );
  if (isForced && request.spec.clusterName !== '')
    throw invalid(
      '--force-new-cluster keeps the name: leave out --name, and run "shoal cluster rename" afterwards',
    );
  const id = await control.init(call.context, request);
  if (isForced && request.spec.autoLockManagers) await enableAutolock(control.cluster(), call);
  return jsonReply(200, id);
}

/** `--force-new-cluster` keeps the cluster's settings, so `--autolock` needs a separate update. */
async function enableAutolock(api: ClusterApi, { context }: Call): Promise<void> {
  const { meta, spec } = await api.getCluster(context);
  if (spec.autoLockManagers) return;
  await api.updateCluster(context, meta.version, { ...spec, autoLockManagers: true });
}

function readInitRequest(body: JsonValue): InitRequest {
  const fields = new JsonFields(body);
  const spec = fields.child('Spec');
  if (isJsonObject(body) && spec !== undefined) refuseUnsupportedCluster(rawField(body, 'Spec'));
  if (readGivenRoot(spec) !== undefined) {
    throw new ShoalError(
      'notImplemented',
      'CAConfig.SigningCACert is not supported at init: initialize the swarm, then rotate its root CA',
      { fields: { field: 'CAConfig.SigningCACert' } },
    );
  }
  const settings = checkedName(readClusterSpec(spec));
  const clusterName = fields.text('ClusterName');
  if (clusterName !== '') checkClusterName(clusterName);
  return {
    listenAddress: listenAddress(fields),
    advertiseAddress: fields.text('AdvertiseAddr'),
    dataPathAddress: fields.text('DataPathAddr'),
    dataPathPort: fields.count32('DataPathPort'),
    forceNewCluster: fields.flag('ForceNewCluster'),
    encrypt: fields.optionalFlag('Encrypt'),
    availability: availability(fields),
    addressPools: fields.texts('DefaultAddrPool'),
    subnetSize: fields.count32('SubnetSize'),
    spec: {
      ...settings,
      clusterName,
      autoLockManagers: settings.autoLockManagers || fields.flag('AutoLockManagers'),
    },
  };
}

async function joinSwarm({ control }: ApiParts, call: Call): Promise<Response> {
  const body = await readJsonBody(call);
  requireInactive(control);
  await control.join(call.context, readJoinRequest(new JsonFields(body)));
  return emptyReply(200);
}

function requireInactive(control: ApiParts['control']): void {
  const state = control.facts().swarmState;
  if (state !== 'inactive')
    throw new ShoalError('alreadyInSwarm', 'this node is already part of a swarm', {
      fields: { state },
    });
}

function readJoinRequest(fields: JsonFields): JoinRequest {
  const remoteAddresses = fields.texts('RemoteAddrs');
  if (remoteAddresses.length === 0) {
    throw invalid('at least 1 RemoteAddr is required to join');
  }
  if (remoteAddresses.includes('')) {
    throw invalid('invalid remoteAddr "": invalid empty address');
  }
  return {
    listenAddress: listenAddress(fields),
    advertiseAddress: fields.text('AdvertiseAddr'),
    dataPathAddress: fields.text('DataPathAddr'),
    remoteAddresses,
    token: fields.text('JoinToken'),
    availability: availability(fields),
  };
}

function listenAddress(fields: JsonFields): string {
  const address = fields.text('ListenAddr');
  if (address !== '') return address;
  throw invalid('invalid ListenAddr "": invalid empty address');
}

export function availability(fields: JsonFields): NodeAvailability {
  return fields.choiceInAnyCase(
    'Availability',
    'Availability',
    availabilityNames,
    NodeAvailability.active,
  );
}

function rawField(body: Readonly<Record<string, JsonValue>>, name: string): JsonValue {
  const wanted = name.toLowerCase();
  return Object.entries(body).findLast(([key]) => key.toLowerCase() === wanted)?.[1] ?? null;
}

function checkedName(spec: InitRequest['spec']): InitRequest['spec'] {
  if (spec.name === 'default') return spec;
  throw invalid('swarm spec must be named "default"');
}

async function showSwarm({ control }: ApiParts, { caller, context }: Call): Promise<Response> {
  const api = control.cluster();
  if (caller.role !== 'admin') return jsonReply(200, writeCluster(await api.getCluster(context)));
  const [cluster, tokens] = await Promise.all([
    api.getCluster(context),
    api.getJoinTokens(context),
  ]);
  const joinTokens = { Worker: tokens.worker, Manager: tokens.manager };
  return jsonReply(200, { ...writeCluster(cluster), JoinTokens: joinTokens });
}

async function updateSwarm({ control }: ApiParts, call: Call): Promise<Response> {
  const body = await readJsonBody(call);
  const spec = readClusterSpec(new JsonFields(body));
  const version = versionParameter(call.request.query, 'swarm');
  const api = control.cluster();
  const { query } = call.request;
  const rotations = {
    workerToken: booleanParameter(query, 'rotateWorkerToken'),
    managerToken: booleanParameter(query, 'rotateManagerToken'),
    unlockKey: booleanParameter(query, 'rotateManagerUnlockKey'),
    root: readGivenRoot(new JsonFields(body)),
  };
  refuseUnsupportedCluster(body);
  await api.updateCluster(call.context, version, checkedName(spec), rotations);
  return emptyReply(200);
}
