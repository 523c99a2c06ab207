import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import { Badge } from '../components/badge.tsx';
import { Card, Empty } from '../components/card.tsx';
import { Bar } from '../components/meter.tsx';
import { Page } from '../components/page.tsx';
import { matches, SearchBox } from '../components/search-box.tsx';
import { useFirst } from '../components/use-first.tsx';
import { type Cluster, imageOf, type ShownService } from '../model/cluster.ts';
import { compareNames, count } from '../model/format.ts';
import { isJob, serviceHealth } from '../model/health.ts';
import { hrefOf } from '../model/route.ts';

/** All services, grouped by stack. */
export function ServicesPage({ cluster }: { readonly cluster: Cluster }): VNode {
  const search = useSignal('');
  const found = cluster.services.filter((service) =>
    matches(search.value, service.Name, service.Stack, service.Image, serviceHealth(service).label),
  );
  const stacks = [...Map.groupBy(found, ({ Stack }) => Stack)].sort(
    ([left], [right]) => Number(left === '') - Number(right === '') || compareNames(left, right),
  );
  const [shown, more] = useFirst(stacks, 20);
  return (
    <Page
      title="Services"
      subtitle={`${count(cluster.services.length, 'service')}, grouped by stack`}
      actions={<SearchBox label="Filter services" text={search} />}
    >
      {shown.map(([name, services]) => (
        <Stack key={name} name={name} services={services} />
      ))}
      {more}
      {found.length === 0 && (
        <div class="card">
          <Empty>
            {cluster.services.length > 0
              ? 'No service matches.'
              : 'No services yet. Create one with shoal service create, or docker stack deploy.'}
          </Empty>
        </div>
      )}
    </Page>
  );
}

function Stack({
  name,
  services,
}: {
  readonly name: string;
  readonly services: readonly ShownService[];
}): VNode {
  const [shown, more] = useFirst(services, 50);
  const problems = services.filter(({ problem }) => problem !== undefined).length;
  const aside = (
    <>
      {problems > 0 && <Badge health={{ tone: 'warn', label: count(problems, 'problem') }} />}
      <span class="muted">{count(services.length, 'service')}</span>
    </>
  );
  return (
    <Card title={name === '' ? 'Without a stack' : `Stack ${name}`} aside={aside}>
      <table class="services">
        <thead>
          <tr>
            <th>Service</th>
            <th>State</th>
            <th>Replicas</th>
            <th class="wide">Image</th>
            <th class="wide">Ports</th>
          </tr>
        </thead>
        <tbody>
          {shown.map((service) => (
            <ServiceRow key={service.ID} service={service} />
          ))}
        </tbody>
      </table>
      {more}
    </Card>
  );
}

function ServiceRow({ service }: { readonly service: ShownService }): VNode {
  const { ID, Name, Mode, Running, Desired, Ports } = service;
  const health = serviceHealth(service);
  return (
    <tr>
      <td>
        <a href={hrefOf('services', ID)}>{Name}</a>{' '}
        {Mode !== 'replicated' && <span class="tag">{Mode}</span>}
      </td>
      <td>
        <Badge health={health} />
      </td>
      <td>
        {isJob(service) ? (
          <span class="muted">{Running === 0 ? '–' : `${Running} running`}</span>
        ) : (
          <span class="meter">
            {Running} / {Desired}
            <Bar value={Running} total={Desired} tone={health.tone} />
          </span>
        )}
      </td>
      <td class="wide mono muted">{imageOf(service)}</td>
      <td class="wide mono muted">{Ports.join(' ')}</td>
    </tr>
  );
}
