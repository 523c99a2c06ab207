import { addressSpace, subnetSpace, tunnelSpace } from '../../../manager/allocator/spaces.ts';
import type { World } from '../world.ts';
import { bridgedIds } from './final-networks.ts';

/**
 * Checks invariant L6 by listing the rows, claims and bridges that remain after users have removed
 * everything. `findUnsettled` checks routes, DNS records and files.
 */
export function findLeftovers(world: World): string[] {
  const view = world.manager?.view;
  if (view === undefined) return [];
  const rows = [
    ...view.services(),
    ...view.tasks(),
    ...view.secrets(),
    ...view.configs(),
    ...view.attachments(),
    ...view.networks().filter(({ spec }) => !spec.ingress),
  ];
  const claims = [
    // Two subnets stay claimed: the ingress network's and the pool of tunnel addresses.
    { space: subnetSpace, count: 2 },
    { space: tunnelSpace, count: view.nodes().length },
    { space: 'secret-name', count: 0 },
    { space: 'config-name', count: 0 },
    ...[...world.networkIds].map((id) => ({ space: addressSpace(id), count: 0 })),
  ].filter(({ space, count }) => view.claimCount(space) !== count);
  return [
    ...rows.map(({ id }) => `L6: row ${id} is left`),
    ...[...world.networkIds]
      .filter((id) => !view.networks().some((row) => row.id === id) && view.claimsOf(id).length > 0)
      .map((id) => `L6: the removed network ${id} has claims`),
    ...claims.map(({ space }) => `L6: ${view.claimCount(space)} claims of ${space} are left`),
    ...world.nodes.flatMap((node) =>
      bridgedIds(node).map((id) => `L6: ${node.name} has a bridge of ${id}`),
    ),
  ];
}
