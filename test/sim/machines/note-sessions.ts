import type { CallOptions, RpcChannel, RpcMethod } from '../../../common/ports/rpc.ts';
import type { AssignmentsMessage } from '../../../proto/gen/dispatcher.ts';
import { dispatcherMethods } from '../../../proto/rpc/dispatcher.ts';

interface SessionNotes {
  /** Called with the session id of each message on the dispatcher's session stream. */
  readonly session: (sessionId: string) => void;
  readonly assignments: (message: AssignmentsMessage) => void;
}

/** Wraps an RPC channel so that `notes` sees the dispatcher's session and assignment messages. */
export function noteSessions(channel: RpcChannel, notes: SessionNotes): RpcChannel {
  return {
    ...(channel.connect && { connect: channel.connect.bind(channel) }),
    unary: (method, request, options) => channel.unary(method, request, options),
    serverStream: <Request, Response>(
      method: RpcMethod<Request, Response>,
      request: Request,
      options: CallOptions,
    ): AsyncIterable<Response> => {
      const messages = channel.serverStream(method, request, options);
      if (method.name === dispatcherMethods.assignments.name) {
        return noting(messages, (message) => {
          notes.assignments(message as AssignmentsMessage);
        });
      }
      if (method.name !== dispatcherMethods.session.name) return messages;
      return noting(messages, (message) => {
        notes.session((message as { readonly sessionId: string }).sessionId);
      });
    },
  };
}

async function* noting<Item>(
  items: AsyncIterable<Item>,
  note: (item: Item) => void,
): AsyncGenerator<Item, void> {
  for await (const item of items) {
    note(item);
    yield item;
  }
}
