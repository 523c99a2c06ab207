/** The refusals, steps and warnings of `cluster rm`. */
import { keepVolumesLabel, rebootLabel } from '../../../common/pure/labels/labels.ts';
import { counted } from '../../../common/pure/text/phrases.ts';
import type { FloatingAddressInfo } from '../../../proto/http/addresses.ts';
import type { LeavingVolume, NodeRemoval } from '../../../proto/http/node-removal.ts';
import { printable } from '../../render/text.ts';
import { CliError } from '../context.ts';
import type { RemovalHosts } from './rm-hosts.ts';
import { roleOf, type RollNode } from './roll-nodes.ts';

export interface RemovalPlan {
  readonly node: RollNode;
  readonly others: readonly RollNode[];
  /** True if the node can still drain and send its data. */
  readonly isAlive: boolean;
  readonly hosts: RemovalHosts;
  readonly losses: NodeRemoval;
  readonly addresses: readonly FloatingAddressInfo[];
  /** `--abandon-data` */
  readonly abandons: boolean;
}

/** Says why the managers cannot do without the node for good. */
export function whyIndispensable(
  { name, manager }: RollNode,
  others: readonly RollNode[],
): string | undefined {
  if (manager?.reachability !== 'reachable') return undefined;
  if (others.length === 0)
    return `${name} is the only node. To erase the cluster, run "shoal leave --force" there`;
  const managers = others.filter((one) => one.manager !== undefined);
  if (managers.length === 0)
    return `${name} is the only manager. First run "shoal node promote NODE" for another node`;
  const lost = managers.filter((one) => one.manager?.reachability !== 'reachable');
  if (lost.length < managers.length / 2) return undefined;
  return `without ${name} the managers would lose their quorum, because ${lost.map((one) => one.name).join(', ')} cannot be reached. Bring that back, or remove it first`;
}

export function blockedVolumes({ Volumes }: NodeRemoval): readonly LeavingVolume[] {
  return Volumes.filter(({ Fate }) => Fate === 'blocked');
}

export function blockedLine({ Name, Reason = '' }: LeavingVolume): string {
  return printable(`the only copy of volume ${Name} cannot move: ${Reason}`);
}

export function dataCauses({ node, losses, abandons }: RemovalPlan): readonly string[] {
  const causes = abandons ? [] : blockedVolumes(losses).map(blockedLine);
  if (causes.length === 0) return [];
  return [
    ...causes,
    printable(`To remove ${node.name} and leave that data on its disk, give --abandon-data.`),
  ];
}

export function renderRemoval(plan: RemovalPlan): string {
  const { node, hosts } = plan;
  const facts = [roleOf(node), node.state, node.address, `id ${node.id}`].filter(Boolean);
  const warnings = [
    ...dataWarnings(plan),
    ...clusterWarnings(plan),
    ...managerWarnings(plan),
    ...hosts.warnings,
  ];
  const lines = [
    `Remove ${node.name} (${facts.join(', ')}). No volume is deleted from its disk.`,
    '',
    ...stepsOf(plan).map((step) => `  ${step}`),
    '',
    ...warnings.map((warning) => `WARNING: ${warning}`),
  ];
  return `${lines.map(printable).join('\n')}\n`;
}

function stepsOf({
  node,
  isAlive,
  hosts: { own, firewalls },
  losses,
}: RemovalPlan): readonly string[] {
  const moving = losses.Volumes.filter(({ Fate }) => Fate !== 'stays' && Fate !== 'blocked');
  return [
    ...new Set(losses.Images.map(({ Tag, To }) => To !== '' && `copy image ${Tag} to ${To}`)),
    isAlive && 'drain it',
    ...moving.map(({ Name, Services, IsStandby }) =>
      IsStandby === true
        ? `move the standby of volume ${Name}`
        : `move volume ${Name} (${Services.length === 0 ? 'unused' : `interrupts ${Services.join(', ')}`})`,
    ),
    isAlive && losses.Trees > 0 && `copy ${counted(losses.Trees, 'file tree')} to another manager`,
    node.manager !== undefined && 'demote it',
    !(own instanceof CliError) && own.hasIdentity && `make ${own.destination} leave the cluster`,
    firewalls.length > 0 &&
      `remove firewall rules on ${firewalls.map((one) => one.node.name).join(', ')}`,
    'remove the node',
  ].filter((step) => step !== false);
}

function dataWarnings({ node: { name }, isAlive, losses }: RemovalPlan): readonly string[] {
  const images = new Set(losses.Images.filter(({ To }) => To === '').map(({ Tag }) => Tag));
  return [
    ...losses.Volumes.map(
      ({ Name, Fate, Reason = '' }) =>
        Fate === 'stays' && `volume ${Name} stays on ${name}: ${Reason}`,
    ),
    ...blockedVolumes(losses).map(
      ({ Name, Services }) =>
        `the cluster loses the data of volume ${Name}${Services.length === 0 ? '' : `, which ${Services.join(', ')} needs`}`,
    ),
    losses.HasUnlistedVolumes &&
      `${name} has not reported all its volumes, and those without a home stay there`,
    ...[...images].map(
      (tag) => `no other node has or can get a version of image ${tag}: deploy or push it again`,
    ),
    !isAlive &&
      losses.Trees > 0 &&
      `no other manager has ${counted(losses.Trees, 'file tree')}: deploy the stacks again`,
  ].filter((warning) => warning !== false);
}

function clusterWarnings({
  node,
  others,
  hosts,
  losses,
  addresses,
}: RemovalPlan): readonly string[] {
  const labels = Object.entries(node.labels)
    .filter(([key]) => ![keepVolumesLabel, rebootLabel].includes(key))
    .filter(([key, value]) => !others.some((other) => other.labels[key] === value))
    .map((pair) => pair.join('='));
  return [
    ...losses.Stranded.map(
      ({ Name, Reason }) => `no other node can take the tasks of service ${Name} (${Reason})`,
    ),
    labels.length > 0 && `no other node has the labels ${labels.join(', ')}`,
    ...addresses.map((address) => addressWarning(node, address)),
    hosts.own instanceof CliError &&
      `the machine of this node was not reached, and is not changed. If it returns, run "shoal leave --force" there`,
  ].filter((warning) => warning !== false);
}

function addressWarning({ id }: RollNode, { Address, Nodes }: FloatingAddressInfo): string | false {
  const able = Nodes.filter(({ State }) => State !== 'failed' && State !== 'excluded');
  const own = able.find(({ ID }) => ID === id);
  const [first, second] = able.filter((one) => one !== own);
  if (first === undefined) return `no other node can hold the floating address ${Address}`;
  if (own !== undefined && second === undefined)
    return `only ${first.Name} remains to hold the floating address ${Address}`;
  return (
    own?.State === 'holder' &&
    `the floating address ${Address} moves to another node, which breaks its open connections`
  );
}

function managerWarnings({ node, others }: RemovalPlan): readonly string[] {
  const left = others.filter(({ manager }) => manager !== undefined).length;
  if (node.manager === undefined || left > 2) return [];
  if (left === 1) return ['1 manager remains, and the cluster accepts no changes while it is down'];
  const worker = others.find(({ manager, state }) => manager === undefined && state === 'ready');
  const promote = worker === undefined ? '' : `, or run "shoal node promote ${worker.name}"`;
  return [
    `2 managers remain, and the loss of either stops all changes. Add a third with "shoal cluster up HOST"${promote}`,
  ];
}
