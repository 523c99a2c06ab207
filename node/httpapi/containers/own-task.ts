// What a node checks before a manager's request reaches its engine.
import { newestApiVersion } from '../../../common/pure/docker/engine-versions.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { taskLabels } from '../../../common/pure/docker/task-labels.ts';
import type { ContainerRequest } from '../../../proto/gen/containers.ts';
import type { JsonObject } from '../../../common/pure/text/json.ts';
import { readEngine } from '../engine-calls.ts';
import type { EngineHttp } from '../engine-port.ts';
import { objectAt, parseObject } from '../shapes/container-networks.ts';
import { containerOperations, isOnExec, type OperationName } from './operations.ts';

type Asked = ContainerRequest & { readonly operation: OperationName };

/** Returns the engine's description of the container. @throws ShoalError unless the container, or the exec's container, belongs to that task on this node */
export async function requireOwnTask(
  engine: EngineHttp,
  asked: Pick<Asked, 'operation' | 'id' | 'taskId'> & { readonly nodeId: string },
  signal: AbortSignal,
): Promise<JsonObject> {
  const inspect = async (kind: 'container' | 'exec', id: unknown): Promise<JsonObject> => {
    if (typeof id !== 'string' || !/^[0-9a-f]{64}$/.test(id))
      throw new ShoalError('invalidArgument', `the id of the ${kind} is malformed`);
    const path = `/${kind === 'exec' ? kind : 'containers'}/${id}/json`;
    const { status, body } = await readEngine(engine, path, signal);
    if (status === 404) throw new ShoalError('notFound', `the ${kind} no longer exists`);
    if (status !== 200)
      throw new ShoalError('engineRefused', `the engine responded with ${status}`);
    return parseObject(new TextDecoder().decode(body));
  };
  const id = isOnExec(asked.operation)
    ? (await inspect('exec', asked.id))['ContainerID']
    : asked.id;
  const container = await inspect('container', id);
  const labels = objectAt(objectAt(container, 'Config'), 'Labels');
  if (labels[taskLabels.nodeId] !== asked.nodeId || labels[taskLabels.taskId] !== asked.taskId)
    throw new ShoalError('permissionDenied', 'the container does not belong to this task');
  return container;
}

/**
 * The engine's request target. The client has negotiated its API version with the manager's engine,
 * so it is lowered to what this engine supports. Shoal's own client names none.
 */
export function enginePath(
  { operation, id, apiVersion, query }: Asked,
  engineVersion: string | undefined,
): string {
  const minorOf = (version = ''): number => Number(/^1\.(\d+)$/.exec(version)?.[1]);
  const minor = Math.min(
    minorOf(apiVersion || newestApiVersion),
    minorOf(engineVersion ?? apiVersion),
  );
  const prefix = Number.isNaN(minor) ? '' : `/v1.${minor}`;
  const search = query === '' ? '' : `?${new URLSearchParams(query).toString()}`;
  return prefix + containerOperations[operation].path.replace(':id', id) + search;
}
