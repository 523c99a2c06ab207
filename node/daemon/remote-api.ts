import { TaskGroup } from '../../common/run/task-group.ts';
import { RemoteListener, type RemoteListenerParts } from '../remoteapi/remote-listener.ts';
import type { DaemonConfig } from './config.ts';
import type { Node } from './node.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { defaultApiPort } from '../../common/pure/net/node-address.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';

const labelPollMs = 3000;

type Parts = Omit<RemoteListenerParts, 'names' | 'files'> & { readonly control: Node };

/** Opens `--api-addr`, or else follows the cluster's label `shoal.api`. `group` runs the check for revoked tokens. */
export async function serveRemoteApi(
  { remoteApi: { address, names, files }, hostname }: DaemonConfig,
  parts: Parts,
  group: TaskGroup,
): Promise<AsyncDisposable | undefined> {
  const { host, port } = address ?? { host: '0.0.0.0', port: defaultApiPort };
  const open = async (within: TaskGroup): Promise<RemoteListener> => {
    const listener = new RemoteListener({ ...parts, names: [...names, hostname, host], files });
    const bound = await listener.listen(host, port);
    within.spawn('remote API', (signal) => listener.run(signal));
    parts.log.at('info', 'serving the remote API', { host, port: bound });
    return listener;
  };
  if (address !== undefined) return await open(group);
  group.spawn('remote API', (signal) => followLabel(parts, open, signal));
  return undefined;
}

async function followLabel(
  { control, clock, log }: Parts,
  open: (group: TaskGroup) => Promise<RemoteListener>,
  signal: AbortSignal,
): Promise<void> {
  const isOn = (): boolean =>
    control.facts().controlAvailable && control.cluster().tokens.isApiOn();
  for (;;) {
    await clock.sleep(pollDelayMs(clock, labelPollMs), signal);
    const hasFailed = control.apiWarnings.splice(0).length > 0;
    if (!isOn()) continue;
    try {
      await using group = new TaskGroup(signal);
      await using listener = await open(group);
      while (isOn()) await clock.sleep(pollDelayMs(clock, labelPollMs), group.signal);
      await listener.drain(group.signal);
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      if (!hasFailed) log.at('warn', 'cannot serve the remote API; retrying', { error });
      control.apiWarnings.push(`the remote API is not served: ${error.message}`);
    }
  }
}
