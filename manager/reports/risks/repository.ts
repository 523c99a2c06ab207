import { nameChecksum } from '../../../common/pure/text/name-checksum.ts';
import { serverOfLocation } from '../../../common/pure/backups/storage-server.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { successAtLocation } from '../../backups/rules/backup-coverage.ts';
import { backupRepository } from '../../backups/rules/backups.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { homeName } from '../../volumes/rules/copies.ts';
import { isLoopbackHost, nodeAtHost, storageService } from '../../backups/rules/own-storage.ts';
import { clusterSubject } from '../problems/finding.ts';
import type { BackupRepositoryRow } from '../../store/tables/backup-repositories.ts';
import type { RiskFinding, RiskSources } from './finding.ts';
import { setLocation, yourStorage } from './remedies.ts';
import { hostsOf } from '../../../common/pure/routes/service-routes.ts';

/** A repository that is lost with a node. The text leaves out the location, which not every role may see. */
export function repositoryRisks(sources: RiskSources): readonly RiskFinding[] {
  const row = backupRepository(sources.view);
  const place = row && placeOf(sources, row);
  if (row === undefined || place === undefined) return [];
  return [
    {
      kind: 'repository-in-cluster',
      subject: clusterSubject,
      instance: nameChecksum(row.spec.location),
      cause: `the backups would be lost with a node, because they go to ${place}`,
      remedy: `choose storage outside the cluster: run "${setLocation}" ${yourStorage}`,
    },
  ];
}

function placeOf(
  { view, volumes }: RiskSources,
  { spec: { location }, backups }: BackupRepositoryRow,
): string | undefined {
  const service = storageService(view);
  if (service !== undefined) return `service ${service.current.spec.name} of this cluster`;
  const reports = [
    ...volumes.map(({ volume }) => ({ by: homeName(view, volume), state: volume.backups })),
    { by: 'the leading manager', state: backups },
  ].map(({ by, state }) => ({
    by: state?.success?.storageNode?.name ?? by,
    host: successAtLocation(view, state)?.storageHost ?? '',
  }));
  const named = serverOfLocation(location)?.host ?? '';
  const hosts = [...new Set([named, ...reports.map(({ host }) => host)])].filter(Boolean);
  const [node] = hosts.flatMap((host) =>
    isLoopbackHost(host) ? [] : (nodeAtHost(view, host) ?? []),
  );
  if (node !== undefined) return `node ${nodeName(node)}`;
  if (view.services().some(({ current }) => hostsOf(current.spec).includes(named)))
    return 'the host of a route of this cluster';
  if (/^rclone:(?::local:)?\//.test(location)) return 'a directory on each node';
  if (!location.startsWith('/'))
    return hosts.some(isLoopbackHost) ? "each node's loopback address" : undefined;
  if (hosts.length === 0) return 'a directory that no backup has yet found to be a remote mount';
  const local = new Set(reports.filter(({ host }) => isLoopbackHost(host)).map(({ by }) => by));
  return local.size === 0 ? undefined : `a local directory on ${shortList([...local])}`;
}
