import type { VNode } from 'preact';

import type { Stack } from '../../proto/http/stacks.ts';
import type { ClusterVolume } from '../../proto/http/volumes.ts';
import { useRoute } from '../api/use-live.ts';
import { Card } from './card.tsx';
import { LoadError } from './list-card.tsx';
import { TimeAgo } from './time-ago.tsx';
import { useFirst } from './use-first.tsx';
import { namedHref } from '../model/route.ts';
import { volumeFacts } from '../model/volumes.ts';

/** Moves and backups cause no events, so the card asks again at this interval. */
const pollMs = 10_000;

/** The service's local volumes with their homes. A service without any has no card. */
export function VolumesCard({ serviceId }: { readonly serviceId: string }): VNode | null {
  const query = { size: false, service: serviceId };
  const { data: volumes = [] } = useRoute('GET /shoal/volumes', { query }, serviceId, pollMs);
  return <VolumeList volumes={volumes} />;
}

/** The volumes that the stack owns, and those that its services mount. */
export function StackVolumesCard({ stack }: { readonly stack: Stack }): VNode {
  const query = { size: false };
  const { data = [], error } = useRoute('GET /shoal/volumes', { query }, 'volumes', pollMs);
  const users = new Set(stack.Services.map(({ ServiceName }) => ServiceName));
  const volumes = data.filter(
    ({ Name, Services }) => stack.Volumes.includes(Name) || Services.some((one) => users.has(one)),
  );
  return (
    <>
      <LoadError error={error} />
      <VolumeList volumes={volumes} />
    </>
  );
}

function VolumeList({ volumes }: { readonly volumes: readonly ClusterVolume[] }): VNode | null {
  const [shown, more] = useFirst(volumes, 6);
  if (volumes.length === 0) return null;
  return (
    <Card title="Volumes">
      <ul class="rows">
        {shown.map((volume) => (
          <li key={volume.Name}>
            <a href={namedHref('volumes', volume.Name)}>{volume.Name}</a>{' '}
            <span class="muted">{volume.Policy}</span>
            <div class="detail">
              {volumeFacts(volume).join(' · ')}
              {volume.LastBackup && (
                <>
                  {' · backed up '}
                  <TimeAgo time={volume.LastBackup.Time} />
                  {volume.LastBackup.Unavailable && ` (${volume.LastBackup.Unavailable})`}
                </>
              )}
            </div>
          </li>
        ))}
      </ul>
      {more}
    </Card>
  );
}
