import type { VNode } from 'preact';

import { useRoute } from '../../api/use-live.ts';
import { Card } from '../../components/card.tsx';
import { TimeAgo } from '../../components/time-ago.tsx';
import { useFirst } from '../../components/use-first.tsx';
import { namedHref } from '../../model/route.ts';
import { volumeFacts } from '../../model/volumes.ts';

/** Moves and backups cause no events, so the card asks again at this interval. */
const pollMs = 10_000;

/** The service's local volumes with their homes. A service without any has no card. */
export function VolumesCard({ serviceId }: { readonly serviceId: string }): VNode | null {
  const query = { size: false, service: serviceId };
  const { data: volumes = [] } = useRoute('GET /shoal/volumes', { query }, serviceId, pollMs);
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
