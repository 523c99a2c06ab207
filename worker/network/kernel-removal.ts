import { tunnelDevice } from '../../common/pure/net/data-plane.ts';
import { diffEntries } from '../dataplane/kernel/entries.ts';
import { ownerAlias, routeLines } from '../dataplane/kernel/ip-script.ts';
import { nftTable } from '../dataplane/kernel/nft-table.ts';
import { plainId } from '../dataplane/kernel/node-plan.ts';
import { removeEngineRules } from './engine-rules.ts';
import type { KernelTools } from './kernel-tools.ts';

/**
 * Removes the node's rules in the engine's firewall, its routing rules, VXLAN device and nftables table. What another node in the same namespace owns stays.
 * @throws ShoalError when a command fails; a later call removes the rest
 */
export async function removeKernelState(
  tools: KernelTools,
  nodeId: string,
  signal: AbortSignal,
): Promise<void> {
  const [links, table] = await Promise.all([tools.links(signal), tools.table(signal)]);
  const alias = ownerAlias(plainId(nodeId));
  const ownsDevice = links.some((link) => link.name === tunnelDevice && link.alias === alias);
  const ownsTable = table?.owner === plainId(nodeId);
  if (!ownsDevice && !ownsTable) return;
  await removeEngineRules(tools, signal);
  await tools.script('ip', routeLines(diffEntries(await tools.replyRules(signal), [])), signal);
  if (ownsDevice) await tools.script('ip', [`link del dev ${tunnelDevice}`], signal);
  if (ownsTable) await tools.script('nft', [`delete table ${nftTable}`], signal);
}
