import { printable } from '../../render/text.ts';
import { CliError } from '../context.ts';
import { parseDestination } from '../ssh-port.ts';
import { askInfo, orFailure } from './node-hosts.ts';
import type { RollNode } from './roll-nodes.ts';
import type { Roll } from './roll.ts';

/** A shorter word is more likely a mistyped name than the start of an id. */
const idPrefixMin = 6;

/**
 * Finds the node of an id, a host name, an address or an ssh destination. If a dead node shares it with its replacement, it means the dead one.
 * @throws CliError
 */
export async function findTarget(
  roll: Roll,
  nodes: readonly RollNode[],
  ref: string,
): Promise<RollNode> {
  const matches = await matchesOf(roll, nodes, ref);
  const dead = matches.filter(({ state }) => state !== 'ready');
  const [node, second] = dead.length > 0 ? dead : matches;
  if (node !== undefined && second === undefined) return node;
  const list = matches.map(({ id, name, state }) => `${id} (${name}, ${state})`).join(', ');
  throw new CliError(
    printable(
      node === undefined
        ? `${ref} is not a node of this cluster; see "shoal node ls"`
        : `${ref} means several nodes. Give one of their ids: ${list}`,
    ),
  );
}

/** The destination that `cluster up` has recorded for a node. */
export function recordedDestination({ ports }: Roll, id: string): string | undefined {
  return [...ports.settings.records().values()].flatMap(
    ({ destinations }) => destinations.get(id) ?? [],
  )[0];
}

async function matchesOf(
  roll: Roll,
  nodes: readonly RollNode[],
  ref: string,
): Promise<readonly RollNode[]> {
  const { host, port } = parseDestination(ref);
  const isRecorded = ({ id }: RollNode): boolean => {
    const recorded = parseDestination(recordedDestination(roll, id) ?? id);
    return recorded.host === host && recorded.port === port;
  };
  // Another port of the same address may lead to another machine.
  const isNamed = ({ name, address }: RollNode): boolean =>
    port === undefined && [name, address.replaceAll(/[[\]]/g, '')].includes(host);
  const known = nodes.filter(
    (node) =>
      node.id === ref ||
      isRecorded(node) ||
      isNamed(node) ||
      (ref.length >= idPrefixMin && node.id.startsWith(ref)),
  );
  if (known.length > 0) return known;
  const { ssh } = roll.ports;
  const info = await orFailure(askInfo(ssh.api(ref), roll.signal));
  if (info instanceof CliError || info.nodeId === '') {
    const dialed = port === undefined ? await ssh.addressOf(ref, roll.signal) : '';
    return nodes.filter(
      ({ address, state }) => dialed !== '' && address === dialed && state !== 'ready',
    );
  }
  const own = nodes.find(({ id }) => id === info.nodeId);
  return nodes.filter(
    (node) => node === own || (node.state !== 'ready' && node.name === own?.name),
  );
}
