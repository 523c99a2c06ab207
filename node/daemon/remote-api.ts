import type { TaskGroup } from '../../common/run/task-group.ts';
import { RemoteListener, type RemoteListenerParts } from '../remoteapi/remote-listener.ts';
import type { DaemonConfig } from './config.ts';

/** Opens `--api-addr`, if it is set. `group` runs the check for revoked tokens. */
export async function serveRemoteApi(
  { remoteApi, hostname }: DaemonConfig,
  parts: Omit<RemoteListenerParts, 'names' | 'files'>,
  group: TaskGroup,
): Promise<AsyncDisposable | undefined> {
  if (remoteApi === undefined) return undefined;
  const { host, port, names, files } = remoteApi;
  const listener = new RemoteListener({ ...parts, names: [...names, hostname, host], files });
  const bound = await listener.listen(host, port);
  group.spawn('remote API', (signal) => listener.run(signal));
  parts.log.at('info', 'serving the remote API', { host, port: bound });
  return listener;
}
