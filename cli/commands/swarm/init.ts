import { rotateLogsLabel } from '../../../common/pure/labels/labels.ts';
import { type CommandContext, decoded, onOwnNode } from '../context.ts';
import { awaitEncryption } from '../encryption/encryption.ts';
import { parseCertExpiry, parseCount } from '../service/spec/quantities.ts';
import { given } from '../service/spec/template.ts';
import { isClusterEncrypted } from '../cluster/up-encryption.ts';
import { runUnlockKey } from './unlock.ts';
import { checkClusterName, isClusterName } from '../../../common/pure/cluster/cluster-name.ts';
import { getDocker } from '../resources.ts';
import type { NodeFlags } from '../backups/cluster-restore.ts';

export interface InitFlags extends NodeFlags {
  readonly name?: string;
  readonly dataPathPort?: string;
  readonly defaultAddrPool?: readonly string[];
  readonly taskHistoryLimit?: string;
  readonly certExpiry?: string;
  readonly forceNewCluster?: boolean;
  readonly autolock?: boolean;
  readonly encrypt?: boolean;
  readonly rotateLogs?: string;
}

/** Prefix length of the subnets that are allocated from the address pools (Docker's default). */
const subnetMaskBits = 24;

/** `init`: starts a swarm whose first manager is this node. */
export async function runInit(
  outer: CommandContext,
  flags: InitFlags,
  signal: AbortSignal,
): Promise<void> {
  const context = onOwnNode(outer);
  const body = { ...buildInit(flags), ClusterName: await chooseName(outer, flags, signal) };
  const nodeId = await context.api.call({ method: 'POST', path: '/swarm/init', body }, signal);
  const id = typeof nodeId === 'string' ? nodeId : '';
  context.out(`Swarm initialized: current node (${id}) is now a manager.\n`);
  if (flags.autolock === true) await runUnlockKey(context, {}, signal);
  const mayEncrypt = flags.encrypt === undefined && flags.forceNewCluster !== true;
  if (flags.encrypt === true || (mayEncrypt && (await isClusterEncrypted(context.api, signal))))
    await awaitEncryption(context, { wanted: true, quiet: true }, signal);
}

/** The name of `--name`, else that of the context, else the host name. */
async function chooseName(
  context: CommandContext,
  { name, forceNewCluster }: InitFlags,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (name !== undefined) {
    decoded(() => checkClusterName(name));
    return name;
  }
  if (forceNewCluster === true || context.api.target === undefined) return undefined;
  const { context: chosen = 'default' } = context.api.target.place();
  const own = onOwnNode(context);
  const text = chosen === 'default' ? (await getDocker(own.api, '/info', signal))?.Name : chosen;
  return text && isClusterName(text) ? text : 'cluster';
}

function buildInit(flags: InitFlags): Readonly<Record<string, unknown>> {
  const history = flags.taskHistoryLimit;
  const retention =
    history === undefined
      ? {}
      : { TaskHistoryRetentionLimit: parseCount('--task-history-limit', history, 2 ** 31 - 1) };
  return {
    ListenAddr: flags.listenAddr,
    AdvertiseAddr: flags.advertiseAddr ?? '',
    DataPathAddr: flags.dataPathAddr,
    DataPathPort: given(flags.dataPathPort, (text) => parseCount('--data-path-port', text, 65_535)),
    Availability: flags.availability,
    DefaultAddrPool: flags.defaultAddrPool ?? [],
    SubnetSize: subnetMaskBits,
    ForceNewCluster: flags.forceNewCluster === true,
    AutoLockManagers: flags.autolock === true,
    Encrypt: flags.encrypt,
    Spec: {
      Labels: given(flags.rotateLogs, (services) => ({ [rotateLogsLabel]: services })),
      Orchestration: retention,
      CAConfig: given(flags.certExpiry, (text) => ({ NodeCertExpiry: parseCertExpiry(text) })),
    },
  };
}
