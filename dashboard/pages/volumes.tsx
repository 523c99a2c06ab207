import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';

import { isOperating, standbyStateText, type ClusterVolume } from '../../proto/http/volumes.ts';
import { useRoute } from '../api/use-live.ts';
import { useLoaded } from '../api/use-loaded.ts';
import { Badge } from '../components/badge.tsx';
import { ListCard } from '../components/list-card.tsx';
import { Page } from '../components/page.tsx';
import { matches, SearchBox } from '../components/search-box.tsx';
import { ServiceLinks } from '../components/service-links.tsx';
import { TimeAgo } from '../components/time-ago.tsx';
import { Verified } from '../components/verified.tsx';
import { type Cluster, servicesNamed } from '../model/cluster.ts';
import { compareNames, count } from '../model/format.ts';
import type { Health } from '../model/health.ts';
import { namedHref } from '../model/route.ts';
import { sizeText, volumeHealth, volumePollMs } from '../model/volumes.ts';

/** The local volumes of all nodes. Measuring is slow, so the sizes come in a second request. */
export function VolumesPage({ cluster }: { readonly cluster: Cluster }): VNode {
  const search = useSignal('');
  const [isBusy, setBusy] = useState(false);
  const query = { size: false };
  const all = useRoute('GET /shoal/volumes', { query }, 'volumes', volumePollMs(isBusy));
  const volumes = all.data ?? [];
  if (volumes.some(isOperating) !== isBusy) setBusy(!isBusy);
  const measured = useLoaded('sizes', async (client, signal) => {
    const sized = await client.get<readonly ClusterVolume[]>('/shoal/volumes', signal);
    return new Map(sized.map(({ Name, Size }) => [Name, Size]));
  });
  const problems = Map.groupBy(cluster.problems, ({ Subject }) => `${Subject.Type} ${Subject.ID}`);
  const found = volumes
    .map((volume) => ({
      volume,
      health: volumeHealth(volume, problems.get(`volume ${volume.Name}`)?.[0]),
    }))
    .filter(({ volume: { Name, Home, Standby, Services }, health }) =>
      matches(search.value, Name, Home?.Node ?? '', Standby?.Node ?? '', health.label, ...Services),
    )
    .sort((left, right) => compareNames(left.volume.Name, right.volume.Name));
  return (
    <Page
      title="Volumes"
      subtitle={all.data && `${count(volumes.length, 'volume')} on the nodes' own disks`}
      actions={<SearchBox label="Filter volumes" text={search} />}
    >
      <ListCard
        noun="volumes"
        all={all}
        found={found}
        hint="A volume appears here once a service mounts it."
        head={
          <>
            <th>Volume</th>
            <th>State</th>
            <th>Size</th>
            <th class="wide">Home</th>
            <th class="wide">Used by</th>
            <th class="wide">Last backup</th>
            <th class="wide">Verified</th>
          </>
        }
        row={({ volume, health }) => (
          <VolumeRow
            key={volume.Name}
            cluster={cluster}
            volume={volume}
            health={health}
            size={sizeText(measured.data?.get(volume.Name), measured)}
          />
        )}
      />
    </Page>
  );
}

interface RowProps {
  readonly cluster: Cluster;
  readonly volume: ClusterVolume;
  readonly health: Health;
  readonly size: string;
}

function VolumeRow({ cluster, volume, health, size }: RowProps): VNode {
  const { Name, Home, Standby, Copies, Services, LastBackup } = volume;
  const place = Home?.Node ?? `on ${count(Copies.length, 'node')}`;
  const standby = Standby && `standby on ${Standby.Node} (${standbyStateText(Standby)})`;
  return (
    <tr>
      <td class="name">
        <a href={namedHref('volumes', Name)}>{Name}</a>
        <div class="detail narrow">
          {place}
          {standby && ` · ${standby}`}
        </div>
      </td>
      <td>
        <Badge health={health} />
      </td>
      <td class="figure">{size}</td>
      <td class={Home ? 'wide name' : 'wide name muted'}>
        {place}
        {standby && <div class="detail">{standby}</div>}
      </td>
      <td class="wide name">
        <ServiceLinks services={servicesNamed(cluster, Services)} />
      </td>
      <td class="wide muted">
        {LastBackup ? <TimeAgo time={LastBackup.Time} /> : 'never'}
        {LastBackup?.Unavailable && ` (${LastBackup.Unavailable})`}
      </td>
      <td class="wide muted">{LastBackup && <Verified verification={volume.Verification} />}</td>
    </tr>
  );
}
