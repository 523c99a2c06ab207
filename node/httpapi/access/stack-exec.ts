// What a stack token may do inside its containers. Other operators may not enter a container at all.
import { ShoalError } from '../../../common/pure/errors.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { isNamed } from '../../../common/pure/text/json.ts';
import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import type { TaskContainer } from '../../../proto/ports/task-container-api.ts';
import { readJsonBody } from '../body.ts';
import type { Call } from '../call.ts';
import { encodeText } from '../reply.ts';
import { authorizeSpec } from '../../../manager/access/roles/operator-services.ts';
import { requireRole } from '../../../manager/access/roles/require-role.ts';

const execFields = [
  'AttachStdin',
  'AttachStdout',
  'AttachStderr',
  'ConsoleSize',
  'DetachKeys',
  'Tty',
  'Env',
  'Cmd',
  'User',
  'WorkingDir',
];

/**
 * Checks that the caller could have started the task itself. The task's own spec counts, which may be older than its service's.
 * @throws ShoalError `permissionDenied`
 */
export async function authorizeEntry(
  api: ClusterApi,
  call: Call,
  { taskId, name }: TaskContainer,
): Promise<void> {
  const spec = api.containers.specToEnter(call.context, taskId);
  if (spec === undefined) throw new ShoalError('notFound', `task ${name} no longer exists`);
  await authorizeSpec(api, call, spec);
}

/** Reads the options of a new exec, and encodes the harmless ones again, so that the engine cannot read the body in another way. */
export async function unprivilegedExec(call: Call): Promise<Uint8Array> {
  const fields = new JsonFields(await readJsonBody(call));
  if (fields.flag('Privileged')) requireRole(call.caller, 'admin', 'a privileged exec');
  const given = Object.entries(fields.object);
  const kept = execFields.map((name) => [name, given.findLast(([key]) => isNamed(key, name))?.[1]]);
  return encodeText(JSON.stringify(Object.fromEntries(kept)));
}
