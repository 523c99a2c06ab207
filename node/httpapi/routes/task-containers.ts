import { authorizeEntry, unprivilegedExec } from '../access/stack-exec.ts';
import { readBody } from '../body.ts';
import type { Call, Route } from '../call.ts';
import { recordAccess } from '../containers/access-record.ts';
import { joinExecId } from '../containers/exec-id.ts';
import { askNode, type NodeRequest } from '../containers/node-request.ts';
import {
  containerOperations,
  isOperationName,
  type OperationName,
} from '../containers/operations.ts';
import { optionOf } from '../containers/options.ts';
import { withErrorInBand } from '../containers/output.ts';
import { requireReachable, resolveTask } from '../containers/resolve.ts';
import { type EngineCalls, readWhole, relayAnswer } from '../engine-calls.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { jsonReply } from '../reply.ts';
import { localContainerView, remoteContainerView } from './container-views.ts';

/** `docker exec`, `logs`, `inspect`, `top`, `stats`, `cp` and `kill` for a task on any node. Other containers pass through to the engine. */
export function taskContainerRoutes(parts: ApiParts, engine: EngineCalls): readonly Route[] {
  return Object.keys(containerOperations)
    .filter(isOperationName)
    .filter((operation) => operation !== 'attach')
    .map((operation) => {
      const { method, path, role } = containerOperations[operation];
      const handle = async (call: Call): Promise<Response | undefined> => {
        const response = await serveTask(parts, engine, call, operation);
        if (response !== undefined || operation !== 'inspect' || call.caller.role !== 'admin')
          return response;
        return await localContainerView(parts, engine, call);
      };
      return { method, path, role, handle, deadlineMs: undefined };
    });
}

async function serveTask(
  parts: ApiParts,
  engine: EngineCalls,
  call: Call,
  operation: OperationName,
): Promise<Response | undefined> {
  const resolved = await resolveTask(parts, call, operation);
  if (resolved === undefined) return undefined;
  const { container, id } = resolved;
  const isAdmin = call.caller.role === 'admin';
  // Only an admin's requests may pass through. Those of others go to the node's handler, which checks the container.
  const isLocal = resolved.isLocal && isAdmin;
  if (!isLocal) requireReachable(resolved, operation, call.params['id'] ?? '');
  // `docker logs` inspects the container first, to learn its id and whether it has a terminal.
  if (operation === 'inspect' && !isAdmin)
    return jsonReply(200, {
      Id: id,
      Name: `/${container.fullName}`,
      Config: { Tty: container.tty },
    });
  if (!isAdmin && containerOperations[operation].role === 'admin')
    await authorizeEntry(parts.control.cluster(), call, container);
  const body = await optionsOf(call, operation);
  await recordAccess(parts, call, { operation, container, body });
  if (!isLocal) return await relay(parts, call, { operation, container, id, body });
  return body && relayAnswer(await engine.forward(call, { body }));
}

async function optionsOf(call: Call, operation: OperationName): Promise<Uint8Array | undefined> {
  if (operation === 'execCreate' && call.caller.role !== 'admin')
    return await unprivilegedExec(call);
  return operation === 'execCreate' || operation === 'execStart' ? await readBody(call) : undefined;
}

async function relay(parts: ApiParts, call: Call, request: NodeRequest): Promise<Response> {
  const { operation, container } = request;
  const { status, headers, body, stream } = await askNode(parts, call, request);
  if (status === 101) {
    const tty = optionOf(request.body, 'tty') === true;
    return { status, headers, body: withErrorInBand(body, tty), input: stream };
  }
  if (status === 200 && containerOperations[operation].isStreamed)
    return {
      status,
      headers,
      body: operation === 'logs' ? withErrorInBand(body, container.tty) : body,
    };
  const answer = await readWhole({ status, headers, body }, call.request.signal);
  if (operation === 'inspect') return await remoteContainerView(parts, call, answer);
  if (status >= 300 || (operation !== 'execCreate' && operation !== 'execInspect'))
    return relayAnswer(answer);
  // The first id in both responses is that of the exec.
  const text = new TextDecoder()
    .decode(answer.body)
    .replace(/(?<="I[dD]":")[0-9a-f]{64}/, (id) => joinExecId(id, container.taskId));
  return { ...relayAnswer(answer), body: text };
}
