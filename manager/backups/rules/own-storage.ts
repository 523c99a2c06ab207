// Whether the cluster itself holds its backup repository.
import { asId } from '../../../common/pure/ids.ts';
import { serverOfLocation } from '../../../common/pure/backups/storage-server.ts';
import type { BackupResult } from '../../../proto/gen/backups.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { backupRepository, type Taken } from './backups.ts';
import { hasAddress } from '../../specs/nodes/paths.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';

const hostLengthMax = 253;

/** What to store about the machine that holds a backup which the node `byNodeId` took. */
export function reportedStorage(
  view: StoreView,
  result: BackupResult,
  byNodeId: string,
): Pick<Taken, 'storageHost' | 'storageNode'> {
  const storageHost = result.storageHost.slice(0, hostLengthMax).toWellFormed();
  // A service's data need not be on the node whose port was used.
  if (storageService(view) !== undefined) return { storageHost };
  const node = isLoopbackHost(storageHost)
    ? view.node(asId<'node'>(byNodeId))
    : nodeAtHost(view, storageHost);
  return { storageHost, storageNode: node && { id: node.id, name: nodeName(node) } };
}

export function isLoopbackHost(host: string): boolean {
  return /^(?:(?:.+\.)?localhost|127(?:\.\d+){3}|0\.0\.0\.0|::1?)$/.test(host);
}

/** The node that has this host name or address. */
export function nodeAtHost(view: StoreView, host: string): NodeRow | undefined {
  if (host === '') return undefined;
  return view.nodes().find((node) => {
    const { address, description } = node.status;
    return [address, description?.hostname.toLowerCase()].includes(host) || hasAddress(node, host);
  });
}

/** The service that serves the location through a route or a published port. */
export function storageService(view: StoreView): ServiceRow | undefined {
  const row = backupRepository(view);
  const server = row && serverOfLocation(row.spec.location);
  if (row === undefined || server === undefined) return undefined;
  const { atMs = 0, storageHost = '' } = row.backups?.success ?? {};
  const hosts = [server.host, atMs >= row.spec.locationSinceMs ? storageHost : ''];
  const isOwn = hosts.some((host) => isLoopbackHost(host) || nodeAtHost(view, host));
  const services = view.services();
  const byPort = services.find(
    ({ endpoint }) => isOwn && endpoint?.ports.some((port) => port.publishedPort === server.port),
  );
  if (byPort !== undefined || ![80, 443].includes(server.port)) return byPort;
  const path = `${row.spec.location.replace(/^[^/]*(?:\/\/[^/]*)?/, '')}/`;
  return services
    .flatMap((service) => routesOf(service.current.spec).map((route) => ({ service, ...route })))
    .filter(
      (one) => one.hosts.includes(server.host) && path.startsWith(one.path.replace(/\/?$/, '/')),
    )
    .toSorted((left, right) => right.path.length - left.path.length)[0]?.service;
}
