import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import { Badge } from '../components/badge.tsx';
import { Card, Empty } from '../components/card.tsx';
import { Page } from '../components/page.tsx';
import { matches, SearchBox } from '../components/search-box.tsx';
import { ServiceTable } from '../components/service-table.tsx';
import { useFirst } from '../components/use-first.tsx';
import type { Cluster, ShownService } from '../model/cluster.ts';
import { compareNames, count } from '../model/format.ts';
import { serviceHealth } from '../model/health.ts';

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
              : 'No services yet. Create one with shoal service create, or shoal deploy.'}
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
  const problems = services.filter(({ problem }) => problem && !problem.Maintenance).length;
  const aside = (
    <>
      {problems > 0 && <Badge health={{ tone: 'warn', label: count(problems, 'problem') }} />}
      <span class="muted">{count(services.length, 'service')}</span>
    </>
  );
  return (
    <Card title={name === '' ? 'Without a stack' : `Stack ${name}`} aside={aside}>
      <ServiceTable services={services} />
    </Card>
  );
}
