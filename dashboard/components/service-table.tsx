import type { VNode } from 'preact';

import { imageOf, type ShownService } from '../model/cluster.ts';
import { isJob, runningText, serviceHealth } from '../model/health.ts';
import { hrefOf } from '../model/route.ts';
import { Badge } from './badge.tsx';
import { Bar } from './meter.tsx';
import { useFirst } from './use-first.tsx';

export function ServiceTable({ services }: { readonly services: readonly ShownService[] }): VNode {
  const [shown, more] = useFirst(services, 50);
  return (
    <>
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
    </>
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
          <span class="meter" title={runningText(service)}>
            {Running > Desired
              ? `${Desired} + ${Running - Desired} extra`
              : `${Running} / ${Desired}`}
            <Bar value={Running} total={Desired} tone={health.tone} />
          </span>
        )}
      </td>
      <td class="wide mono muted">{imageOf(service)}</td>
      <td class="wide mono muted">{Ports.join(' ')}</td>
    </tr>
  );
}
