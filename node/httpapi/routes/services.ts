import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { registryOf } from '../../../common/pure/images/image-reference.ts';
import type { Random } from '../../../common/pure/random.ts';
import type { ClusterApi, ServiceView } from '../../../proto/ports/cluster-api.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import {
  adjustForApiVersion,
  adjustWithoutApiVersion,
  legacyNetworksUntil,
} from '../../../proto/http/api-gates.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { readServiceSpec } from '../shapes/service-spec-reader.ts';
import { writeService } from '../shapes/service.ts';
import { refuseUnsupportedService } from '../../../proto/http/unsupported.ts';
import { checkLabelFilters, serviceFor } from '../access/hidden-values.ts';
import {
  authorizeRemoval,
  authorizeSpec,
  authorizeUpdate,
} from '../../../manager/access/roles/operator-services.ts';
import { readJsonBody } from '../body.ts';
import type { Response } from '../http.ts';
import { type ImagePinning, resolvesImage } from '../image-pinning.ts';
import type { ListReplies } from '../list-reply.ts';
import { logReply } from '../logs/log-stream.ts';
import type { ApiParts } from '../parts.ts';
import { booleanParameter, filtersParameter, versionParameter } from '../query.ts';
import { emptyReply, jsonReply } from '../reply.ts';
import { randomServiceName } from '../service-names.ts';
import { type Call, type Route, timedRoute, untimedRoute } from '../call.ts';

const filterKeys: ReadonlySet<string> = new Set(['id', 'label', 'mode', 'name', 'runtime']);
const authHeader = 'x-registry-auth';
/** The minor API version that introduced `ServiceStatus`. */
const statusSinceMinor = 41;

/** The `/services` routes. */
export function serviceRoutes(
  parts: ApiParts,
  images: ImagePinning,
  lists: ListReplies,
): readonly Route[] {
  const { control } = parts;
  return [
    timedRoute('GET', '/services', 'monitor', (call) => listServices(parts, lists, call)),
    timedRoute('POST', '/services/create', 'operator', (call) =>
      createService(parts, images, call),
    ),
    timedRoute('GET', '/services/:id', 'monitor', async (call) => {
      const { request, params, context } = call;
      const service = await control.cluster().getService(context, params['id'] ?? '');
      const insertDefaults = booleanParameter(request.query, 'insertDefaults');
      const format = { insertDefaults, knowsLegacyNetworks: isLegacyClient(call) };
      return jsonReply(200, writeService(serviceFor(call.caller.role, service), format));
    }),
    timedRoute('POST', '/services/:id/update', 'operator', (call) =>
      updateService(parts, images, call),
    ),
    timedRoute('DELETE', '/services/:id', 'operator', async (call) => {
      const api = control.cluster();
      const id = await authorizeRemoval(api, call, call.params['id'] ?? '');
      await api.removeService(call.context, id);
      return emptyReply(200);
    }),
    untimedRoute('GET', '/services/:id/logs', 'read-only', (call) => readLogs(parts, call)),
  ];
}

/** `shoal` and the dashboard name no version, and always find the networks in `TaskTemplate`. */
function isLegacyClient({ request, minor }: Call): boolean {
  return request.version !== undefined && minor < legacyNetworksUntil;
}

async function readLogs(parts: ApiParts, call: Call): Promise<Response> {
  return await logReply(parts, call, async (context) => {
    const api = parts.control.cluster();
    const { meta, spec } = await api.getService(context, call.params['id'] ?? '');
    return { selector: { kind: 'service', ref: meta.id }, tty: spec.task?.container?.tty === true };
  });
}

async function listServices(
  { control }: ApiParts,
  lists: ListReplies,
  call: Call,
): Promise<Response> {
  const { request, minor, context } = call;
  const withStatus = minor >= statusSinceMinor && booleanParameter(request.query, 'status');
  const filters = filtersParameter(request.query, filterKeys);
  checkLabelFilters(call.caller, filters);
  const services = await control.cluster().listServices(context, filters, withStatus);
  const format = { knowsLegacyNetworks: isLegacyClient(call) };
  const render = (service: ServiceView): string =>
    JSON.stringify(writeService(serviceFor(call.caller.role, service), format));
  return lists.reply(services, render, request.signal);
}

async function createService(
  { control, random }: ApiParts,
  images: ImagePinning,
  call: Call,
): Promise<Response> {
  const { api, spec } = await readSpec(control.cluster.bind(control), call);
  const allowed = await authorizeSpec(api, call, spec);
  const auth = call.request.headers.get(authHeader) ?? '';
  const pinned = await images.pin(call, withAuth(allowed, auth));
  const create = async (name: string): ReturnType<ClusterApi['createService']> =>
    await api.createService(call.context, { ...pinned.spec, name });
  const { id, warnings } = await (spec.name === ''
    ? createUnderFreeName(create, random)
    : create(spec.name));
  return jsonReply(201, { ID: id, Warnings: listOrNull([...pinned.warnings, ...warnings]) });
}

/**
 * Creates a service under a generated name. The client did not choose the name, so a conflict is
 * retried with a random number appended.
 */
async function createUnderFreeName<Created>(
  create: (name: string) => Promise<Created>,
  random: Random,
): Promise<Created> {
  const name = randomServiceName(random);
  try {
    return await create(name);
  } catch (error) {
    if (!isShoalError(error) || error.code !== 'nameConflict') throw error;
    return await create(`${name}_${String(random.u32())}`);
  }
}

async function updateService(
  { control }: ApiParts,
  images: ImagePinning,
  call: Call,
): Promise<Response> {
  const { request, params, context } = call;
  const { api, spec } = await readSpec(control.cluster.bind(control), call);
  const version = versionParameter(request.query, 'service');
  const rollback = rollbackParameter(request.query.get('rollback') ?? '');
  const from = authSourceParameter(request.query.get('registryAuthFrom') ?? '');
  // One read serves the login, the check and the update, because a name can pass to another service.
  const service = await api.getService(context, params['id'] ?? '');
  const given = withAuth(
    spec,
    request.headers.get(authHeader) || keptAuth(call, loginHolder(service, from), spec),
  );
  const next = await authorizeUpdate(api, call, { service, version, spec: given, rollback });
  // A lookup for a rollback would send the stored login to the registry of an image that nothing has checked.
  const pinned = rollback ? { spec: next, warnings: [] } : await images.pin(call, next);
  const { id } = service.meta;
  const options = { rollback, answers: request.query.get('accept')?.split(',') ?? [] };
  const { warnings } = await api.updateService(context, id, version, pinned.spec, options);
  return jsonReply(200, { Warnings: listOrNull([...pinned.warnings, ...warnings]) });
}

/**
 * Parses the `rollback` parameter. If true, the service returns to its previous spec and the spec
 * in the body is ignored.
 */
function rollbackParameter(value: string): boolean {
  if (['', 'none', 'previous'].includes(value)) return value === 'previous';
  throw new ShoalError('invalidArgument', `unrecognized rollback option ${value}`);
}

/**
 * Reads the service spec from the body. "Not a swarm manager" is reported before any unsupported
 * field.
 */
async function readSpec(
  cluster: () => ClusterApi,
  call: Call,
): Promise<{ readonly api: ClusterApi; readonly spec: ServiceSpec }> {
  const adjust = call.request.version === undefined ? adjustWithoutApiVersion : adjustForApiVersion;
  const body = adjust(await readJsonBody(call), call.minor);
  const fields = new JsonFields(body);
  const api = cluster();
  refuseUnsupportedService(body);
  return { api, spec: readServiceSpec(fields) };
}

function authSourceParameter(value: string): string {
  if (['', 'spec', 'previous-spec'].includes(value)) return value;
  throw new ShoalError('invalidArgument', 'unsupported registryAuthFrom value');
}

/** Returns the spec that `registryAuthFrom` names. */
function loginHolder(service: ServiceView, from: string): ServiceSpec {
  if (from !== 'previous-spec') return service.spec;
  if (service.previousSpec === undefined) {
    throw new ShoalError('internal', 'service does not have a previous spec');
  }
  return service.previousSpec;
}

/** The stored login, which follows the image to any registry as in swarm mode, but not with `resolveImage`. */
function keptAuth(call: Call, holder: ServiceSpec, next: ServiceSpec): string {
  return resolvesImage(call) && registryOfSpec(holder) !== registryOfSpec(next)
    ? ''
    : authOf(holder);
}

function registryOfSpec(spec: ServiceSpec): string {
  return registryOf(spec.task?.container?.image ?? '');
}

function authOf(spec: ServiceSpec): string {
  return spec.task?.container?.registryAuth ?? '';
}

function withAuth(spec: ServiceSpec, registryAuth: string): ServiceSpec {
  if (registryAuth === '' || spec.task?.container === undefined) return spec;
  const container = { ...spec.task.container, registryAuth };
  return { ...spec, task: { ...spec.task, container } };
}

function listOrNull(warnings: readonly string[]): readonly string[] | null {
  return warnings.length === 0 ? null : warnings;
}
