import { belowFloor } from '../../../common/pure/cluster/feature-levels.ts';
import { readInfo } from '../../render/views.ts';
import { CliError, type CommandContext } from '../context.ts';
import { getDocker } from '../resources.ts';
import type { NodeFlags } from '../backups/cluster-restore.ts';

export interface JoinFlags extends NodeFlags {
  readonly token: string;
}

/** `join`: joins this node to a swarm and prints its role. */
export async function runJoin(
  context: CommandContext,
  { managers, flags }: { readonly managers: readonly string[]; readonly flags: JoinFlags },
  signal: AbortSignal,
): Promise<void> {
  const body = {
    ListenAddr: flags.listenAddr,
    AdvertiseAddr: flags.advertiseAddr ?? '',
    DataPathAddr: flags.dataPathAddr,
    RemoteAddrs: managers,
    JoinToken: flags.token,
    Availability: flags.availability,
  };
  await context.api.call({ method: 'POST', path: '/swarm/join', body }, signal);
  const info = readInfo(await getDocker(context.api, '/info', signal));
  const tooOld = belowFloor('this cluster');
  if (info.warnings.some((warning) => warning.includes(tooOld)))
    throw new CliError(`this node has joined only as a worker, because ${tooOld}`);
  context.out(`This node joined a swarm as a ${info.isManager ? 'manager' : 'worker'}.\n`);
}
