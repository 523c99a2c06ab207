import type { VNode } from 'preact';

import type { Resources, ServiceSummary } from '../../../proto/http/cluster-summary.ts';
import type { Service } from '../../../proto/http/docker-objects.ts';
import type { Stack } from '../../../proto/http/stacks.ts';
import { useLive } from '../../api/use-live.ts';
import { Card } from '../../components/card.tsx';
import { Facts } from '../../components/facts.tsx';
import { TimeAgo } from '../../components/time-ago.tsx';
import { bytes, cpus } from '../../model/format.ts';
import { isJob } from '../../model/health.ts';
import { hrefOf, namedHref, stackHref } from '../../model/route.ts';
import { mountsOf } from '../../model/specs.ts';

export function DetailsCard({
  service,
  details,
}: {
  readonly service: ServiceSummary;
  readonly details: Service;
}): VNode {
  const { Resources, Placement, ContainerSpec } = details.Spec.TaskTemplate;
  const name = service.Stack;
  const stack = useLive<Stack>(name && `/shoal/stacks/${encodeURIComponent(name)}`, service.ID);
  const paths = Object.keys(stack.data?.PathClasses ?? {});
  return (
    <Card title="Details">
      <Facts
        rows={{
          ID: <span class="mono">{service.ID}</span>,
          Stack: name && <a href={stackHref(name)}>{name}</a>,
          Mode: service.Mode,
          Runs: isJob(service) ? <a href={hrefOf('jobs', service.ID)}>Results and logs</a> : '',
          Route: service.HasRoute ? (
            <a href={namedHref('routes', service.Name)}>Links and certificates</a>
          ) : (
            ''
          ),
          Secrets: fileLinks(ContainerSpec?.Secrets?.map(({ SecretName }) => SecretName)),
          Configs: fileLinks(ContainerSpec?.Configs?.map(({ ConfigName }) => ConfigName)),
          Ports: service.Ports.join(', '),
          Mounts: mountsOf(details.Spec, paths).join('\n'),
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

function fileLinks(names: readonly string[] = []): VNode | undefined {
  if (names.length === 0) return undefined;
  return (
    <span class="links">
      {[...new Set(names)].map((name) => (
        <a key={name} href={namedHref('secrets', name)}>
          {name}
        </a>
      ))}
    </span>
  );
}

function amounts({ NanoCPUs, MemoryBytes }: Partial<Resources> = {}): string {
  return [NanoCPUs && cpus(NanoCPUs), MemoryBytes && bytes(MemoryBytes)].filter(Boolean).join(', ');
}
