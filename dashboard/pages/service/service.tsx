import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { Service, Task } from '../../../proto/http/docker-objects.ts';
import { ChangesCard } from './changes.tsx';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';

import type { ImageWarnings } from '../../api/actions.ts';
import { filters } from '../../api/client.ts';
import { useSession } from '../../api/session.ts';
import { useLive } from '../../api/use-live.ts';
import { ServiceLabelsCard } from '../../components/facts.tsx';
import { Page } from '../../components/page.tsx';
import { TasksCard } from '../../components/tasks-card.tsx';
import { TimelineCard } from '../../components/timeline-card.tsx';
import { UsageCard } from '../../components/usage-card.tsx';
import { type Cluster, imageOf, type ShownService } from '../../model/cluster.ts';
import { rolloutHealth, runningText, serviceHealth } from '../../model/health.ts';
import { ServiceActions } from './actions.tsx';
import { AutoscalingCard } from './autoscaling.tsx';
import { DetailsCard } from './details.tsx';
import { ExplanationCard } from './explanation.tsx';
import { LogsCard } from './logs.tsx';
import { RolloutCard } from './rollout.tsx';
import { RouteCard } from './route.tsx';
import { VolumesCard } from '../../components/volumes-card.tsx';
import { LogSearchCard } from '../stack/log-search.tsx';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';

export function ServicePage({
  cluster,
  service,
}: {
  readonly cluster: Cluster;
  readonly service: ShownService;
}): VNode {
  const { ID } = service;
  const { mayReadLogs } = useSession();
  const { data: details } = useLive<Service>(`/services/${ID}`, ID);
  const tasks = useLive<readonly Task[]>(`/tasks?${filters({ service: [ID] })}`, ID);
  const health = serviceHealth(service);
  const rollout = rolloutHealth(service);
  const stack = details?.Spec.Labels?.[stackNamespaceLabel];
  const [warned, setWarned] = useState<ImageWarnings>();
  const image = details?.Spec.TaskTemplate.ContainerSpec?.Image;
  const warnings = warned && warned.image === image ? warned.warnings : [];
  return (
    <Page
      title={service.Name}
      health={health}
      subtitle={`${runningText(service)} · ${imageOf(service)}`}
      actions={
        details && <ServiceActions summary={service} service={details} onWarnings={setWarned} />
      }
    >
      {warnings.map((warning) => (
        <p key={warning} class="notice warn" role="status">
          {capitalize(warning)}
        </p>
      ))}
      {health.tone !== 'good' && <ExplanationCard serviceId={ID} />}
      {rollout && <RolloutCard service={service} details={details} health={rollout} />}
      <div class="columns">
        <div>
          <UsageCard key={ID} of="service" id={ID} hasRoute={service.HasRoute} />
          <TasksCard cluster={cluster} tasks={tasks} of="service" />
          {details && mayReadLogs && (
            <LogsCard
              cluster={cluster}
              service={details}
              replicas={service.Desired}
              tasks={tasks.data ?? []}
            />
          )}
          {stack !== undefined && mayReadLogs && (
            <LogSearchCard
              key={`search ${ID}`}
              cluster={cluster}
              stack={{ Name: stack, Services: [] }}
              only={service.Name}
            />
          )}
          <ChangesCard serviceId={ID} />
        </div>
        <div>
          {service.HasRoute && <RouteCard serviceId={ID} />}
          {details?.Autoscaling && <AutoscalingCard scaling={details.Autoscaling} />}
          {details?.Spec.TaskTemplate.ContainerSpec?.Mounts && <VolumesCard serviceId={ID} />}
          {details && <DetailsCard service={service} details={details} />}
          <TimelineCard title="Timeline" limit={10} serviceId={ID} />
          <ServiceLabelsCard labels={details?.Spec.Labels} />
        </div>
      </div>
    </Page>
  );
}
