import type { VNode } from 'preact';

import type { Autoscaling } from '../../../proto/http/docker-objects.ts';
import { Card } from '../../components/card.tsx';
import { Facts } from '../../components/facts.tsx';

export function AutoscalingCard({ scaling }: { readonly scaling: Autoscaling }): VNode {
  const { Min, Max, Requests, Rate, CPUPercent, DownAfterSeconds, IdleSeconds, Reason } = scaling;
  const targets = [
    Requests && `${Requests} requests in flight`,
    Rate && `${Rate} requests per second`,
    CPUPercent && `${CPUPercent}% CPU`,
  ];
  return (
    <Card title="Autoscaling">
      <Facts
        rows={{
          Replicas: `${Min} to ${Max}`,
          'Target per replica': targets.filter(Boolean).join(', ') || undefined,
          'Down after': `${DownAfterSeconds} s`,
          'Sleeps after':
            IdleSeconds === undefined ? undefined : `${IdleSeconds} s without requests`,
          'Last change': Reason?.replace(/^autoscaling /, ''),
        }}
      />
    </Card>
  );
}
