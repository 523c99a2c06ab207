import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import type { TaskContainer } from '../../../proto/ports/task-container-api.ts';
import { awaitWithin } from '../../../common/run/deadline.ts';
import type { Call } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import type { OperationName } from './operations.ts';
import { optionOf } from './options.ts';

/** How long an exec or a copy waits for its timeline entry to be committed. */
const taskAccessRecordMs = 1000;

export interface Access {
  readonly operation: OperationName;
  readonly container: TaskContainer;
  readonly body: Uint8Array | undefined;
}

/**
 * Adds an exec, a copy or a kill to the timeline. A cluster without a leader cannot record it: the
 * request then goes ahead, because that is when operators most need it, and the daemon's log has the entry.
 */
export async function recordAccess(parts: ApiParts, call: Call, access: Access): Promise<void> {
  const text = call.caller.isHangUp
    ? reasonAs('closeTerminal', access.container.name)
    : accessText(access, call.request.query);
  if (text !== undefined) await recordAccessText(parts, call, access.container.serviceId, text);
}

/** Like `recordAccess`, for an access that is not a request to the engine. */
export async function recordAccessText(
  parts: ApiParts,
  call: Call,
  serviceId: string,
  text: string,
): Promise<void> {
  const context = { ...call.context, signal: new AbortController().signal };
  const recorded = parts.control
    .cluster()
    .containers.recordAccess(context, serviceId, text)
    .catch((error: unknown) => {
      const fields = { actor: context.actor, access: text, error };
      parts.log.at('warn', 'an access to a task could not be added to the timeline', fields);
    });
  const limit = { clock: parts.clock, durationMs: taskAccessRecordMs };
  await awaitWithin(limit, recorded).catch(() => undefined);
}

function accessText(
  { operation, container, body }: Access,
  query: URLSearchParams,
): string | undefined {
  const { name } = container;
  if (operation === 'execCreate') return reasonAs('exec', name, programOf(body));
  if (operation === 'copyIn') return reasonAs('copyTo', name, shown(query.get('path') ?? ''));
  if (operation === 'copyOut') return reasonAs('copyFrom', name, shown(query.get('path') ?? ''));
  if (operation === 'kill')
    return reasonAs('kill', name, `signal ${shown(query.get('signal') ?? '') || 'KILL'}`);
  return undefined;
}

/** Arguments may hold secrets, also when a user has quoted the whole command line or starts it with `NAME=value`. */
function programOf(body: Uint8Array | undefined): string {
  const command = optionOf(body, 'cmd');
  const first: unknown = Array.isArray(command) ? command[0] : command;
  const program = typeof first === 'string' ? /[^\s=]+/.exec(first)?.[0] : undefined;
  return shown(program ?? '(no program)');
}

function shown(text: string): string {
  return text.slice(0, 120).replaceAll(/\p{C}/gu, '?');
}
