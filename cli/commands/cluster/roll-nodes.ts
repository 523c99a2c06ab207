/** What `cluster upgrade` and `cluster reboot` need to know of nodes, and the order in which they take them. */
import type { Node } from '../../../proto/http/docker-objects.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { compareNatural } from '../../render/text.ts';
import { type NodeView, readNode } from '../../render/views.ts';

export interface RollNode extends NodeView {
  /** The host name, or the id of a node that has reported none. */
  readonly name: string;
  /** The address at which the other nodes know it, without a port. IPv6 is in brackets. */
  readonly address: string;
  readonly labels: Readonly<Record<string, string>>;
}

export function readRollNode(value: Sparse<Node>): RollNode {
  const node = readNode(value);
  const reported = value?.Status?.Addr ?? '';
  return {
    ...node,
    name: node.hostname || node.id,
    address:
      node.manager?.address.replace(/:\d+$/, '') ||
      (reported.includes(':') ? `[${reported}]` : reported),
    labels: (value?.Spec?.Labels ?? {}) as RollNode['labels'],
  };
}

export function roleOf({ manager }: RollNode): 'manager' | 'leader' | 'worker' {
  if (manager === undefined) return 'worker';
  return manager.isLeader ? 'leader' : 'manager';
}

/** Managers come before workers, and the leader last of them, so that leadership changes once. */
export function inOrder(nodes: readonly RollNode[]): readonly RollNode[] {
  const rank = (node: RollNode): number => ['manager', 'leader', 'worker'].indexOf(roleOf(node));
  return nodes.toSorted(
    (left, right) => rank(left) - rank(right) || compareNatural(left.name, right.name),
  );
}

/** Returns what the cluster finds wrong with a node, or undefined. */
export function whyUnhealthy({ name, state, message, manager }: RollNode): string | undefined {
  if (state !== 'ready') return `${name} is ${state}${message === '' ? '' : ` (${message})`}`;
  if (manager === undefined || manager.reachability === 'reachable') return undefined;
  return `the other managers cannot reach ${name}`;
}

/** Returns why the cluster cannot spare the node. One or two managers never can, so for them it is enough that the other is up. */
export function whyNeeded(nodes: readonly RollNode[], { id, name }: RollNode): string | undefined {
  const managers = nodes.filter(({ manager }) => manager !== undefined);
  const others = managers.filter((node) => node.id !== id);
  if (others.length === managers.length) return undefined;
  const lost = others.filter(({ manager }) => manager?.reachability !== 'reachable');
  if (lost.length === 0 || others.length - lost.length > managers.length / 2) return undefined;
  const names = lost.map((node) => node.name).join(', ');
  return `without ${name} the managers would lose their quorum, because ${names} cannot be reached. Bring it back, or demote it`;
}

/** Compares versions by the rules of Semantic Versioning: a pre-release comes before its release. */
export function compareVersions(left: string, right: string): number {
  const [one, oneTag] = split(left);
  const [other, otherTag] = split(right);
  const byRelease = Number(oneTag === '') - Number(otherTag === '');
  return compareNatural(one, other) || byRelease || compareNatural(oneTag, otherTag);
}

function split(version: string): readonly [string, string] {
  const [, core = '', tag = ''] = /^([^-+]*)(?:-([^+]*))?/.exec(version) ?? [];
  return [core, tag];
}
