import type { VNode } from 'preact';

import type { Service } from '../../../proto/http/docker-objects.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { StackSummary } from '../../../proto/http/stacks.ts';
import { filters } from '../../api/client.ts';
import { useLive, useRoute } from '../../api/use-live.ts';
import { Card } from '../../components/card.tsx';
import { LoadError } from '../../components/list-card.tsx';
import { useFirst } from '../../components/use-first.tsx';
import type { Cluster } from '../../model/cluster.ts';
import { isLinkable } from '../../model/http-routes.ts';
import { portAddresses } from '../../model/ports.ts';
import { relayedHost } from '../../api/relay.ts';
import { bracketed } from '../../../common/pure/net/port-addresses.ts';

interface AddressesProps {
  readonly cluster: Cluster;
  readonly stack: StackSummary;
}

/** The stack's routes and published ports. A stack without any has no card. */
export function AddressesCard({ cluster, stack }: AddressesProps): VNode {
  const routes = useRoute('GET /shoal/routes', {});
  const label = [`${stackNamespaceLabel}=${stack.Name}`];
  const services = useLive<readonly Service[]>(`/services?${filters({ label })}`);
  const routed = (routes.data ?? [])
    .filter(({ ServiceID }) => stack.Services.some(({ ID }) => ID === ServiceID))
    .flatMap(({ URLs, Service: name }) =>
      URLs.map((text) => ({
        text,
        url: isLinkable(text) ? text : undefined,
        target: `route to ${name}`,
      })),
    );
  const host =
    (relayedHost() ?? location.hostname) || bracketed(cluster.summary.Nodes[0]?.Address ?? '');
  const published = (services.data ?? []).flatMap(({ ID, Spec, Endpoint }) =>
    (Endpoint?.Ports ?? []).flatMap((port) =>
      portAddresses(port, ID, cluster.summary, host).map(({ text, url }) => ({
        text,
        url,
        target: `port ${port.TargetPort}/${port.Protocol} of ${Spec.Name}`,
      })),
    ),
  );
  const [shown, more] = useFirst([...routed, ...published], 8);
  return (
    <>
      <LoadError error={routes.error ?? services.error} />
      {shown.length > 0 && (
        <Card title="Addresses">
          <ul class="rows">
            {shown.map(({ text, url, target }) => (
              <li key={`${text} ${target}`}>
                {url === undefined ? (
                  text
                ) : (
                  <a href={url} target="_blank" rel="noreferrer">
                    {text}
                  </a>
                )}
                <div class="detail">{target}</div>
              </li>
            ))}
          </ul>
          {more}
        </Card>
      )}
    </>
  );
}
