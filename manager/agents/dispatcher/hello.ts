// A full disk changes a node's warnings, and also keeps a manager from writing them. That must not leave the node without a session.
import { isShoalError } from '../../../common/pure/errors.ts';
import { NodeState, type NodeDescription } from '../../../proto/gen/objects.ts';
import type { NodeSession } from './sessions.ts';
import type { StatusWriter } from './status-writer.ts';

const ready = { state: NodeState.nodeReady, message: '' };

/**
 * Makes the node ready, with the description that opened its session. Warnings that cannot be written are left to `retryHello`.
 * @throws ShoalError as `StatusWriter.setStatus` does
 */
export async function writeHello(
  writer: StatusWriter,
  session: NodeSession,
  description: NodeDescription | undefined,
  signal: AbortSignal,
): Promise<void> {
  try {
    await writer.setStatus(session.nodeId, { ...ready, description }, signal);
  } catch (error) {
    if (!isShoalError(error, 'tooBusy')) throw error;
    if (!writer.differsOnlyInWarnings(session.nodeId, { ...ready, description })) throw error;
    session.unwritten = description;
  }
}

export async function retryHello(
  writer: StatusWriter,
  session: NodeSession,
  signal: AbortSignal,
): Promise<void> {
  try {
    await writer.setStatus(session.nodeId, { ...ready, description: session.unwritten }, signal);
    session.unwritten = undefined;
  } catch (error) {
    if (!isShoalError(error)) throw error;
  }
}
