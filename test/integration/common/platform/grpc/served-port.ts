// Runs a manager's cluster port in a child process, so that its memory can be measured. The
// parent's first message gives it its identity. Each later message is answered with its memory use
// and the names of the methods called.
import { ClusterServer } from '../../../../../common/platform/grpc/cluster-server.ts';
import type { NodeCredentials } from '../../../../../common/platform/tls/credentials.ts';
import { asId } from '../../../../../common/pure/ids.ts';
import { newHeartbeatResponse } from '../../../../../proto/gen/dispatcher.ts';
import { newRootResponse } from '../../../../../proto/gen/managers.ts';
import { dispatcherMethods } from '../../../../../proto/rpc/dispatcher.ts';
import { joiningMethods } from '../../../../../proto/rpc/managers.ts';

interface PortOrder {
  readonly port: number;
  readonly clusterId: string;
  readonly credentials: NodeCredentials;
}

const reached: string[] = [];
const note = async <Answer>(name: string, answer: Answer): Promise<Answer> => {
  reached.push(name);
  return await Promise.resolve(answer);
};

process.once('message', (message) => {
  const { port, clusterId, credentials } = message as PortOrder;
  const server = new ClusterServer({
    credentials,
    clusterId: asId<'cluster'>(clusterId),
    handlers: [
      {
        kind: 'unary',
        method: joiningMethods.root,
        handle: () => note('root', newRootResponse()),
      },
      {
        kind: 'unary',
        method: dispatcherMethods.heartbeat,
        handle: () => note('heartbeat', newHeartbeatResponse()),
      },
    ],
  });
  const tell = (): void => {
    globalThis.gc?.();
    process.send?.({ bytes: process.memoryUsage().rss, reached });
  };
  void server.listen('127.0.0.1', port).then(() => {
    process.on('message', tell);
    tell();
  });
});
process.on('disconnect', () => process.exit());
