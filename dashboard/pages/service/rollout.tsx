import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { Service, Task } from '../../../proto/http/docker-objects.ts';
import { promoteService } from '../../api/actions.ts';
import { useSession } from '../../api/session.ts';
import { Action } from '../../components/action.tsx';
import type { VNode } from 'preact';

import type { ServiceSummary } from '../../../proto/http/cluster-summary.ts';
import { filters } from '../../api/client.ts';
import { useLive } from '../../api/use-live.ts';
import { Card } from '../../components/card.tsx';
import { Bar } from '../../components/meter.tsx';
import { shortImage } from '../../model/format.ts';
import type { Health } from '../../model/health.ts';

interface RolloutProps {
  readonly service: ServiceSummary;
  readonly details: Service | undefined;
  readonly health: Health;
}

/** The progress of an unfinished update or rollback. */
export function RolloutCard({ service, details, health }: RolloutProps): VNode {
  const { client } = useSession();
  const query = filters({
    service: [service.ID],
    '_up-to-date': ['true'],
    'desired-state': ['running'],
  });
  const { data } = useLive<readonly Task[]>(`/tasks?${query}`, service.ID);
  const done = data?.filter(({ Status }) => Status.State === 'running').length;
  const before = shortImage(details?.PreviousSpec?.TaskTemplate.ContainerSpec?.Image);
  return (
    <Card
      title="Rollout"
      aside={
        <span role="status">
          {done !== undefined && `${done} of ${service.Desired} up to date`}
        </span>
      }
    >
      <div class="rollout">
        <Bar value={done ?? 0} total={service.Desired} tone={health.tone} />
        <span class="muted">{capitalize(service.Update?.Message ?? '')}</span>
        {before !== '' && before !== service.Image && (
          <span class="mono muted">
            {before} → {service.Image}
          </span>
        )}
        {service.HasCanary === true && (
          <div>
            <Action
              verb="Promote"
              subject={service.Name}
              run={() => promoteService(client, service.ID)}
            >
              <p>The canary ends, and the update replaces the other tasks.</p>
            </Action>
          </div>
        )}
      </div>
    </Card>
  );
}
