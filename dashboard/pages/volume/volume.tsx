import type { VNode } from 'preact';
import { useState } from 'preact/hooks';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import {
  isOperating,
  operationName,
  replacedBytes,
  type ClusterVolume,
  type VolumeCopyInfo,
  type VolumeStandbyInfo,
} from '../../../proto/http/volumes.ts';
import { type Live, useRoute } from '../../api/use-live.ts';
import { useLoaded } from '../../api/use-loaded.ts';
import { Badge } from '../../components/badge.tsx';
import { Card, Empty } from '../../components/card.tsx';
import { Facts } from '../../components/facts.tsx';
import { LoadError } from '../../components/list-card.tsx';
import { Page } from '../../components/page.tsx';
import { ProblemsAbout } from '../../components/problems-about.tsx';
import { ServiceLinks } from '../../components/service-links.tsx';
import { TimeAgo } from '../../components/time-ago.tsx';
import { useFirst } from '../../components/use-first.tsx';
import { type Cluster, servicesNamed } from '../../model/cluster.ts';
import { bytes } from '../../model/format.ts';
import { hrefOf } from '../../model/route.ts';
import {
  sizeText,
  standbyHealth,
  volumeFacts,
  volumeHealth,
  volumePollMs,
} from '../../model/volumes.ts';
import { BackupsCard } from './backups.tsx';
import { MoveAction, OperationCard } from './move.tsx';

const policies = {
  exclusive: 'exclusive: one task of a replica at a time',
  shared: 'shared: its tasks run on one node',
  'per-node': 'per-node: each node has its own',
  '': '',
} as const;

const standings = {
  home: { tone: 'good', note: 'the copy that counts' },
  stale: { tone: 'idle', note: 'left behind by a move' },
  partial: { tone: 'busy', note: 'of an unfinished move or restore' },
  diverged: { tone: 'warn', note: 'may hold writes that the home lacks' },
  'per-node': { tone: 'good', note: "the node's own volume" },
  local: { tone: 'idle', note: 'the volume has no home' },
} as const;

interface VolumeProps {
  readonly cluster: Cluster;
  readonly volume: ClusterVolume;
  readonly measured: Live<ClusterVolume>;
}

/** @param name a volume's name or a host path */
export function VolumePage({
  cluster,
  name,
}: {
  readonly cluster: Cluster;
  readonly name: string;
}): VNode {
  const [isBusy, setBusy] = useState(false);
  const query = { name, size: false };
  const { data: volume, error } = useRoute(
    'GET /shoal/volumes/inspect',
    { query },
    name,
    volumePollMs(isBusy),
  );
  if (volume && isOperating(volume) !== isBusy) setBusy(!isBusy);
  const problems = cluster.problems.filter(
    ({ Subject }) => Subject.Type === 'volume' && Subject.ID === name,
  );
  const notices = (
    <>
      <LoadError error={error} />
      <ProblemsAbout problems={problems} />
    </>
  );
  if (volume === undefined)
    return (
      <Page title={name} subtitle={error === undefined ? 'Loading…' : undefined}>
        {notices}
      </Page>
    );
  return (
    <Page
      title={name}
      health={volumeHealth(volume, problems[0])}
      subtitle={capitalize(volumeFacts(volume).join(' · '))}
      actions={<MoveAction cluster={cluster} volume={volume} />}
    >
      {notices}
      {isBusy && <OperationCard volume={volume} />}
      <Cards cluster={cluster} volume={volume} />
    </Page>
  );
}

function Cards({ cluster, volume }: Omit<VolumeProps, 'measured'>): VNode {
  const { Name: name, Operation, Home } = volume;
  const measured = useLoaded(`${Home?.Generation} ${Operation?.EndedAt}`, (client, signal) =>
    client.get<ClusterVolume>(`/shoal/volumes/inspect?${new URLSearchParams({ name })}`, signal),
  );
  return (
    <div class="columns">
      <div>
        <CopiesCard cluster={cluster} volume={volume} measured={measured} />
        {Home && <BackupsCard name={name} />}
      </div>
      <div>
        {volume.Standby && <StandbyCard cluster={cluster} standby={volume.Standby} />}
        <DetailsCard cluster={cluster} volume={volume} measured={measured} />
      </div>
    </div>
  );
}

function StandbyCard({
  cluster,
  standby,
}: {
  readonly cluster: Cluster;
  readonly standby: VolumeStandbyInfo;
}): VNode {
  const { Size, UsedPercent, Reason, Check } = standby;
  return (
    <Card title="Standby">
      <Facts
        rows={{
          Node: <NodeLink cluster={cluster} node={standby} />,
          State: (
            <>
              <Badge health={standbyHealth(standby)} />
              <div class="detail">{Reason}</div>
            </>
          ),
          Compared: Check.VerifiedAt === undefined ? 'Never' : <TimeAgo time={Check.VerifiedAt} />,
          Reserved: `${bytes(Size)} on each node`,
          Used: UsedPercent === undefined ? undefined : `${UsedPercent}%`,
        }}
      />
    </Card>
  );
}

function DetailsCard({ cluster, volume, measured }: VolumeProps): VNode {
  const { Home, Policy, Services, Operation } = volume;
  return (
    <Card title="Details">
      <Facts
        rows={{
          Size: sizeText(measured.data?.Size, measured),
          Home: Home && <NodeLink cluster={cluster} node={Home} />,
          Policy: policies[Policy],
          'Used by': <ServiceLinks services={servicesNamed(cluster, Services)} />,
          [`Last ${Operation && operationName(Operation)}`]: Operation?.EndedAt && (
            <>
              {Operation.To && `to ${Operation.To}, `}
              {Operation.State} <TimeAgo time={Operation.EndedAt} />
              <div class="detail">{Operation.Error}</div>
            </>
          ),
        }}
      />
    </Card>
  );
}

function CopiesCard({ cluster, volume, measured }: VolumeProps): VNode {
  const [copies, more] = useFirst(volume.Copies, 10);
  const sized = new Map(measured.data?.Copies.map((copy) => [keyOf(copy), copy]));
  return (
    <Card title="Copies">
      {copies.length === 0 ? (
        <Empty>{volume.Standby ? 'No node has mounted its copy.' : 'No node has a copy.'}</Empty>
      ) : (
        <table class="list">
          <thead>
            <tr>
              <th>Node</th>
              <th>State</th>
              <th>Size</th>
              <th class="wide">Changed</th>
            </tr>
          </thead>
          <tbody>
            {copies.map((copy) => {
              const { Size, ChangedAt, Replaced } = sized.get(keyOf(copy)) ?? copy;
              const { tone, note } = standings[copy.State];
              return (
                <tr key={keyOf(copy)}>
                  <td class="name">
                    <NodeLink cluster={cluster} node={copy} />
                    <div class="detail">
                      {copy.Kept && copy.State === 'stale' ? 'no longer used' : note}
                      {copy.Kept && ` · ${copy.Kept.Path}`}
                      {copy.Unreachable && ` · as last reported: ${copy.Unreachable}`}
                      {copy.Container && ` · container ${copy.Container} mounts it`}
                      {copy.Replaced &&
                        ` · keeps what restores have replaced (${sizeText(Replaced && replacedBytes(Replaced), measured)}) until a prune`}
                    </div>
                  </td>
                  <td>
                    <Badge health={{ tone, label: capitalize(copy.State) }} />
                  </td>
                  <td class="figure">{copy.Empty ? 'empty' : sizeText(Size, measured)}</td>
                  <td class="wide muted">{ChangedAt ? <TimeAgo time={ChangedAt} /> : '–'}</td>
                </tr>
              );
            })}
          </tbody>
        </table>
      )}
      {more}
    </Card>
  );
}

function keyOf({ NodeID, Kept }: VolumeCopyInfo): string {
  return `${NodeID} ${Kept?.ID ?? ''}`;
}

/** A node that was removed has no page. */
function NodeLink({
  cluster,
  node: { NodeID, Node },
}: {
  readonly cluster: Cluster;
  readonly node: { readonly NodeID: string; readonly Node: string };
}): VNode {
  return cluster.nodeById.has(NodeID) ? (
    <a href={hrefOf('nodes', NodeID)}>{Node}</a>
  ) : (
    <bdi>{Node}</bdi>
  );
}
