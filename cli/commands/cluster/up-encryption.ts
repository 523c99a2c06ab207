/** What `cluster up` checks of an encrypted cluster, before and after the hosts join. */
import type { EncryptionStatus } from '../../../proto/http/encryption.ts';
import type { DaemonApi } from '../context.ts';
import { routeRequest } from '../shoal-api.ts';
import type { Ssh } from '../ssh-port.ts';
import { isMember } from './host-checks.ts';
import { readCluster } from './membership.ts';
import type { Survey } from './survey.ts';
import { isWireGuard } from './tools.ts';
import type { Wishes } from './wishes.ts';

async function askEncryption(api: DaemonApi, signal: AbortSignal): Promise<EncryptionStatus> {
  return (await api.call(routeRequest('GET /shoal/encryption', {}), signal)) as EncryptionStatus;
}

export async function isClusterEncrypted(api: DaemonApi, signal: AbortSignal): Promise<boolean> {
  const { State } = await askEncryption(api, signal);
  return State !== 'off' && State !== 'turning-off';
}

export function encryptionProblems(
  survey: Survey,
  wishes: Wishes,
  isEncrypted: boolean | undefined,
): readonly string[] {
  if (isEncrypted !== true) return [];
  if (wishes.encrypts === false)
    return [
      'the cluster is encrypted, and --no-encrypt applies only to a new one. Run "shoal encryption off" first',
    ];
  const choice = survey.cluster === undefined ? ', or give --no-encrypt' : '';
  return survey.hosts
    .filter(
      (host) =>
        !isMember(host, survey) && host.architecture === '' && host.lackingTools.some(isWireGuard),
    )
    .map(
      ({ destination, lackingTools }) =>
        `${destination}: it has no apt, and encryption needs ${lackingTools.filter(isWireGuard).join(' and ')}. Install that there yourself${choice}`,
    );
}

export function encryptionLine(isEncrypted: boolean | undefined): string {
  if (isEncrypted === undefined) return 'Traffic between nodes: encrypted if it was in the backup';
  return `Traffic between nodes: ${isEncrypted ? 'encrypted with WireGuard' : 'not encrypted'}`;
}

/**
 * Says which ready node does not encrypt yet, or has shaken hands with fewer peers than there are other managers. The doctor then tests each pair.
 * @param destinations the nodes to check, by id
 */
export async function missingTunnel(
  ssh: Ssh,
  api: DaemonApi,
  destinations: ReadonlyMap<string, string>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const status = await askEncryption(api, signal);
  if (status.State === 'off') return 'the cluster is not encrypted; see "shoal encryption status"';
  const ready = (await readCluster(api, signal)).members.filter(({ state }) => state === 'ready');
  const causes = [...destinations].map(async ([id, destination]) => {
    if (!ready.some((node) => node.id === id)) return undefined;
    const node = status.Nodes.find(({ ID }) => ID === id);
    if (node?.Sends !== 'encrypted')
      return `${destination}: it does not encrypt: ${node?.Error ?? 'see "shoal encryption status"'}`;
    // Under AppArmor, `wg show all` fails on a host that has the directory /run/wireguard.
    const script = `for name in $(grep -o 'shwg-[^:]*' /proc/net/dev); do wg show "$name" latest-handshakes; done`;
    const { stdout } = await ssh.run(destination, { script }, signal);
    const tunnels = stdout.match(/\t[1-9]\d*$/gm)?.length ?? 0;
    if (tunnels >= ready.filter((other) => other.manager !== undefined && other.id !== id).length)
      return undefined;
    return `${destination}: it lacks a WireGuard tunnel to a manager. Allow ${status.Port}/udp between the nodes, and see "shoal doctor"`;
  });
  return (await Promise.all(causes)).find((cause) => cause !== undefined);
}
