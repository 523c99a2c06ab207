import type { VNode } from 'preact';

import type { Resources, ServiceSummary } from '../../../proto/http/cluster-summary.ts';
import type { Service } from '../../api/docker-objects.ts';
import { Card } from '../../components/card.tsx';
import { Facts } from '../../components/facts.tsx';
import { TimeAgo } from '../../components/time-ago.tsx';
import { bytes, cpus } from '../../model/format.ts';

export function DetailsCard({
  service,
  details,
}: {
  readonly service: ServiceSummary;
  readonly details: Service;
}): VNode {
  const { Resources, Placement } = details.Spec.TaskTemplate;
  return (
    <Card title="Details">
      <Facts
        rows={{
          ID: <span class="mono">{service.ID}</span>,
          Stack: service.Stack,
          Mode: service.Mode,
          Ports: service.Ports.join(', '),
          Reserves: amounts(Resources?.Reservations),
          Limits: amounts(Resources?.Limits),
          Constraints: Placement?.Constraints?.join(', '),
          Rollout: service.Update?.Message,
          Created: <TimeAgo time={details.CreatedAt} />,
          Changed: <TimeAgo time={details.UpdatedAt} />,
        }}
      />
    </Card>
  );
}

function amounts({ NanoCPUs, MemoryBytes }: Partial<Resources> = {}): string {
  return [NanoCPUs && cpus(NanoCPUs), MemoryBytes && bytes(MemoryBytes)].filter(Boolean).join(', ');
}
