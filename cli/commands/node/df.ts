import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import type { DiskUse } from '../../../proto/http/disks.ts';
import type { MissingNode } from '../../../proto/http/usage.ts';
import { renderTable } from '../../render/table.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { getNode, printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

/** The round after which the slow nodes are named. A node lets each request wait for a second. */
const slowRound = 5;

/** `node df`: prints each node's disks as soon as the node has measured them. It fails only if no node reports. */
export async function runNodeDf(
  context: CommandContext,
  { nodes, json }: { readonly nodes: readonly string[]; readonly json?: boolean },
  signal: AbortSignal,
): Promise<void> {
  let ids = await Promise.all(nodes.map(async (ref) => (await getNode(context, ref, signal))?.ID));
  const all = { Disks: new Array<DiskUse>(), Missing: new Array<MissingNode>() };
  const startMs = context.clock.nowMs();
  for (let round = 0; round === 0 || ids.length > 0; round += 1) {
    const query = {
      nodes: ids.join(),
      'max-age': `${Math.floor(context.clock.nowMs() - startMs)}ms`,
    };
    const found = await callRoute(context, 'GET /shoal/usage/disks', { query }, signal);
    for (const disk of found.Disks) {
      if (!json) context.out((all.Disks.length > 0 ? '\n' : '') + renderDisk(disk));
      all.Disks.push(disk);
    }
    ids = found.Missing.filter(({ Code }) => Code === 'measuring').map(({ ID }) => ID);
    for (const node of found.Missing) {
      const isSlow = ids.includes(node.ID);
      const text = `${isSlow ? 'Waiting for' : 'No figures from'} ${node.Hostname}: ${node.Reason}`;
      if (!isSlow) all.Missing.push(node);
      if (!isSlow || round === slowRound) context.err(`${printable(text)}\n`);
    }
  }
  if (json) printJson(context, all);
  if (all.Disks.length === 0) throw new CliError('no node has reported its disks');
}

function renderDisk({ Hostname, Path, Users, ...disk }: DiskUse): string {
  const bytes = `${humanBytes(disk.UsedBytes)} of ${humanBytes(disk.Bytes)} used (${Math.ceil((100 * disk.UsedBytes) / disk.Bytes)} %)`;
  const inodes = `, ${Math.ceil((100 * disk.UsedInodes) / disk.Inodes)} % of the inodes`;
  const title = `${Hostname}, the disk of ${Path}: ${bytes}${disk.Inodes > 0 ? inodes : ''}`;
  const shown = Users.filter(({ Bytes, Inodes }) => Bytes + Inodes > 0);
  const rows = shown.map(({ Kind, Name, Bytes, Inodes, FreeableBytes }) => [
    Name ? `  ${Name}` : Kind.replace('-', ' '),
    humanBytes(Bytes),
    String(Inodes || '-'),
    FreeableBytes > 0 ? humanBytes(FreeableBytes) : '-',
  ]);
  const remedies = Users.map(
    ({ Kind, Remedy }) => Remedy && `${printable(`* ${Kind.replace('-', ' ')}: ${Remedy}`)}\n`,
  );
  return `${printable(title)}\n${renderTable(['USED BY', 'SIZE', 'INODES', 'FREED WHEN NEEDED'], rows)}${remedies.join('')}`;
}
