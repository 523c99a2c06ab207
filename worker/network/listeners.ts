import type { Commands } from '../../common/ports/commands.ts';
import { commandError } from './kernel-tools.ts';

export interface TcpListener {
  readonly address: string;
  readonly port: number;
  /** Connections that the program has not accepted yet. */
  readonly queued: number;
}

/** The engine's resolver listens here in every container. */
const engineResolver = '127.0.0.11';

/**
 * The program's TCP listeners in the network namespace of process `pid`. Under gVisor none is visible.
 * @throws ShoalError when `ss` fails
 */
export async function tcpListeners(
  commands: Commands,
  pid: number,
  signal: AbortSignal,
): Promise<readonly TcpListener[]> {
  const args = [`--net=/proc/${pid}/ns/net`, 'ss', '-Htln'];
  const { exitCode, stdout, stderr } = await commands.run({ program: 'nsenter', args }, signal);
  if (exitCode !== 0) throw commandError('nsenter', stderr);
  return [...stdout.matchAll(/^LISTEN +(\d+) +\d+ +(\S+):(\d+) /gm)]
    .map(([, queued, address = '', port]) => ({
      address,
      port: Number(port),
      queued: Number(queued),
    }))
    .filter(({ address }) => address !== engineResolver);
}
