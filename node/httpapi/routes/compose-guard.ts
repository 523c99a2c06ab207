// Keeps Docker Compose away from a project that is deployed as a stack, because both use the same volumes.
import { ShoalError } from '../../../common/pure/errors.ts';
import { taskLabels } from '../../../common/pure/docker/task-labels.ts';
import { isJsonObject, type JsonObject, type JsonValue } from '../../../common/pure/text/json.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { ContainerAttachments } from '../../../worker/attachments/port.ts';
import { readBody } from '../body.ts';
import { decodeJson, relayAnswer, type EngineCalls } from '../engine-calls.ts';
import type { ApiParts } from '../parts.ts';
import { objectAt, parseObject } from '../shapes/container-networks.ts';
import { deadlines } from '../../deadlines.ts';
import { type Call, type Route, untimedRoute } from '../call.ts';

const projectLabel = 'com.docker.compose.project';

export interface Scope {
  readonly attachments: ContainerAttachments;
  readonly engine: EngineCalls;
  readonly call: Call;
}

/** Checks the labels of a container or a volume. @throws ShoalError `conflict` if its Compose project is a deployed stack */
export async function checkComposeProject(scope: Scope, config: JsonObject): Promise<void> {
  const project = labelOf(config, projectLabel);
  if (!(await isDeployed(scope, project))) return;
  throw new ShoalError(
    'conflict',
    `the Compose project ${project} is deployed as a Shoal stack, and a Compose container could write to its data. Type "shoal compose" instead of "docker compose", or remove the stack first with "shoal stack rm ${project}"`,
  );
}

/** Checks the containers that Compose created before the deploy. Whatever is not refused passes through. */
export function composeStartRoutes(parts: ApiParts, engine: EngineCalls): readonly Route[] {
  const handle = async (call: Call): Promise<undefined> => {
    const attachments = parts.attachments?.();
    if (attachments === undefined) return;
    const scope = { attachments, engine, call };
    const path = `/containers/${encodeURIComponent(call.params['id'] ?? '')}/json`;
    const config = objectAt(await inspect(scope, path), 'Config');
    // An image that Compose has built passes the project and the version on to any container.
    const isInherited =
      labelOf(config, 'com.docker.compose.version') !== '' &&
      labelOf(config, 'com.docker.compose.oneoff') === '';
    if (!isInherited && labelOf(config, taskLabels.taskId) === '')
      await checkComposeProject(scope, config);
  };
  return ['start', 'restart'].map((verb) =>
    untimedRoute('POST', `/containers/:id/${verb}`, 'admin', handle),
  );
}

/** Compose creates its volumes before its containers, which would leave an empty copy of a stack's volume on this node. */
export function composeVolumeRoute(parts: ApiParts, engine: EngineCalls): Route {
  const handle: Route['handle'] = async (call) => {
    const attachments = parts.attachments?.();
    if (attachments === undefined) return undefined;
    const body = await readBody(call);
    await checkComposeProject(
      { attachments, engine, call },
      parseObject(new TextDecoder().decode(body)),
    );
    return relayAnswer(await engine.forward(call, { body }));
  };
  return untimedRoute('POST', '/volumes/create', 'admin', handle);
}

/** `compose down -v` removes volumes that the user has not named. @throws ShoalError `permissionDenied` for one of a deployed stack */
export async function checkComposeRemoval(
  parts: ApiParts,
  engine: EngineCalls,
  call: Call,
): Promise<void> {
  const attachments = parts.attachments?.();
  if (!attachments || !/\bcompose\//i.test(call.request.headers.get('user-agent') ?? '')) return;
  const scope = { attachments, engine, call };
  const name = call.params['name'] ?? '';
  const volume = await inspect(scope, `/volumes/${encodeURIComponent(name)}`);
  const stack = labelOf(volume, stackNamespaceLabel) || labelOf(volume, projectLabel);
  if (!(await isDeployed(scope, stack))) return;
  // Compose would hide the message of a 409, and exit with 0.
  throw new ShoalError(
    'permissionDenied',
    `the volume ${name} belongs to the Shoal stack ${stack}, so Compose may not remove it. To delete the stack with its data, run "shoal stack rm --volumes ${stack}"`,
  );
}

/** Without a manager, the stack's network and its containers on this node tell, so that other projects keep working. */
async function isDeployed(scope: Scope, project: string): Promise<boolean> {
  if (project === '') return false;
  const { attachments, call } = scope;
  const answer = await attachments.isStack(project, call.context.signal);
  if (answer !== undefined) return answer;
  if (attachments.knownNetworks().some(({ network }) => network.name === `${project}_default`))
    return true;
  const filters = JSON.stringify({ label: [`${stackNamespaceLabel}=${project}`] });
  const containers = await engineJson(scope, '/containers/json', { all: '1', filters });
  return Array.isArray(containers) && containers.length > 0;
}

function labelOf(object: JsonObject, name: string): string {
  const value = objectAt(object, 'Labels')[name];
  return typeof value === 'string' ? value : '';
}

async function inspect(scope: Scope, path: string): Promise<JsonObject> {
  const value = await engineJson(scope, path);
  return isJsonObject(value) ? value : {};
}

async function engineJson(
  { engine, call }: Scope,
  path: string,
  parameters: Record<string, string> = {},
): Promise<JsonValue> {
  const query = new URLSearchParams(parameters);
  const request = { ...call.request, method: 'GET', path, query, headers: new Map() };
  const answer = await engine.ask({ ...call, request }, deadlines.engineAnswerMs);
  return answer.status === 200 ? decodeJson(answer) : {};
}
