import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { Project, ReleaseCaller, StackApi } from '../../../proto/ports/stack-api.ts';
import { authorizeRemoval } from '../../../manager/access/roles/operator-services.ts';
import { authorizeEntry } from '../access/stack-exec.ts';
import type { Call, Route } from '../call.ts';
import { askNode } from '../containers/node-request.ts';
import { withErrorInBand } from '../containers/output.ts';
import { readWhole, relayAnswer } from '../engine-calls.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { encodeText, streamReply } from '../reply.ts';
import { readReleaseOptions } from '../shapes/release-reader.ts';
import { rawShoalRoute, shoalRoute } from '../shoal-route.ts';
import { deadlines } from '../../deadlines.ts';

const unlimited = { deadlineMs: undefined };

/** The routes of `shoal compose run`. */
export function oneOffRoutes(
  parts: ApiParts,
  callerOf: (call: Call) => ReleaseCaller,
  projectOf: (call: Call, body: JsonFields) => Project,
): readonly Route[] {
  const { control } = parts;
  const argsOf = (call: Call, stack: string, body: JsonFields): Parameters<StackApi['deploy']> => {
    const project = projectOf(call, body);
    if (!project.oneOff) throw invalid('a one-off needs the field OneOff');
    return [callerOf(call), stack, project, readReleaseOptions(body)];
  };
  const stacks = (): StackApi => control.cluster().stacks;
  return [
    shoalRoute(
      'POST /shoal/stacks/:name/one-offs',
      async (call) => stacks().createOneOff(...argsOf(call, call.params.name, await call.body())),
      { deadlineMs: deadlines.longRequestMs },
    ),
    shoalRoute(
      'POST /shoal/stacks/:name/checkpoints',
      async (call) => stacks().checkpoint(...argsOf(call, call.params.name, await call.body())),
      { deadlineMs: deadlines.longRequestMs },
    ),
    rawShoalRoute(
      'POST /shoal/one-offs/:id/follow',
      async (call) => {
        const api = control.cluster();
        // The end of this request may remove the one-off.
        const id = await authorizeRemoval(api, call, call.params.id);
        return streamReply(lines(await api.stacks.followOneOff(call.context, id)));
      },
      unlimited,
    ),
    rawShoalRoute(
      'POST /shoal/one-offs/tasks/:id/start',
      (call) => attachAndStart(parts, call, call.params.id),
      unlimited,
    ),
  ];
}

async function* lines(values: AsyncIterable<unknown>): AsyncGenerator<Uint8Array> {
  for await (const value of values) yield encodeText(`${JSON.stringify(value)}\n`);
}

/** The container starts only after the engine has confirmed the attachment, so no output is lost. */
async function attachAndStart(parts: ApiParts, call: Call, taskId: string): Promise<Response> {
  const { containers, stacks } = parts.control.cluster();
  const container = containers.ofTask(taskId, call.caller.scope);
  if (!container?.containerId) throw new ShoalError('notFound', `task ${taskId} has no container`);
  if (call.caller.role !== 'admin') await authorizeEntry(parts.control.cluster(), call, container);
  const query = new URLSearchParams({ stream: '1', stdin: '1', stdout: '1', stderr: '1' });
  const { status, headers, body, stream } = await askNode(
    parts,
    { ...call, request: { ...call.request, query } },
    { operation: 'attach', container, id: container.containerId, body: undefined },
  );
  if (status !== 101)
    return relayAnswer(await readWhole({ status, headers, body }, call.request.signal));
  try {
    await stacks.startOneOff(call.context, taskId);
  } catch (error) {
    stream.close(error);
    throw error;
  }
  return { status, headers, body: withErrorInBand(body, container.tty), input: stream };
}
