import { useHosts } from '../api/use-hosts.ts';
import { UnmeasuredHosts } from '../components/missing-nodes.tsx';
import { amountsOf, type Hosts, resources } from '../model/host-use.ts';
import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import type { NodeSummary } from '../../proto/http/cluster-summary.ts';
import { Badge } from '../components/badge.tsx';
import { Empty } from '../components/card.tsx';
import { UseMeter } from '../components/meter.tsx';
import { Page } from '../components/page.tsx';
import { matches, SearchBox } from '../components/search-box.tsx';
import { useFirst } from '../components/use-first.tsx';
import { type Cluster, roleOf, runningOn } from '../model/cluster.ts';
import { compareNames, count } from '../model/format.ts';
import { nodeHealth } from '../model/health.ts';
import { hrefOf } from '../model/route.ts';

interface NodeTileProps {
  readonly cluster: Cluster;
  readonly node: NodeSummary;
  readonly hosts: Hosts;
  readonly search: string;
}

const squaresMax = 8;

/** Shows which node runs what: one tile for each node, one square for each task. */
export function MapPage({ cluster }: { readonly cluster: Cluster }): VNode {
  const search = useSignal('');
  const hosts = useHosts();
  const [nodes, more] = useFirst(cluster.nodes, 48);
  return (
    <Page
      title="Map"
      subtitle="Each square is a task, hollow while it starts. Bars show real use, and ticks reservations."
      actions={<SearchBox label="Filter services" text={search} />}
    >
      <UnmeasuredHosts hosts={hosts} />
      <div class="map">
        {nodes.map((node) => (
          <NodeTile
            key={node.ID}
            cluster={cluster}
            node={node}
            hosts={hosts}
            search={search.value}
          />
        ))}
      </div>
      {more}
    </Page>
  );
}

function NodeTile({ cluster, node, hosts, search }: NodeTileProps): VNode {
  const placed = node.Tasks.flatMap(([index, running, starting]) => {
    const service = cluster.summary.Services[index];
    return service && matches(search, service.Name, service.Stack)
      ? [{ service, running, starting }]
      : [];
  }).sort((left, right) => compareNames(left.service.Name, right.service.Name));
  const [shown, more] = useFirst(placed, 15);
  return (
    <div class="card tile">
      <div class="card-head">
        <div>
          <h2>
            <a href={hrefOf('nodes', node.ID)}>{node.Hostname}</a>
          </h2>
          <div class="detail">
            {roleOf(node)} · {count(runningOn(node), 'task')}
          </div>
        </div>
        <Badge health={nodeHealth(node)} />
      </div>
      <div class="tile-meters">
        {resources.map((name) => (
          <UseMeter key={name} label={name} amounts={amountsOf(name, [node], hosts)} />
        ))}
      </div>
      {placed.length === 0 && <Empty>No tasks.</Empty>}
      <ul>
        {shown.map(({ service, running, starting }) => (
          <li key={service.ID}>
            <a
              href={hrefOf('services', service.ID)}
              style={{ '--hue': hueOf(service.Stack || service.Name) }}
            >
              {service.Name}
              <Squares running={running} starting={starting} />
            </a>
          </li>
        ))}
      </ul>
      {more}
    </div>
  );
}

function Squares({
  running,
  starting,
}: {
  readonly running: number;
  readonly starting: number;
}): VNode {
  const total = running + starting;
  return (
    <span class="squares" role="img" aria-label={`${running} running, ${starting} starting`}>
      {total > squaresMax && `${total} ×`}
      {Array.from({ length: total > squaresMax ? 1 : total }, (_, index) => (
        <i key={index} class={index < running ? 'filled' : ''} />
      ))}
    </span>
  );
}

/** A stack has the same colour on every node: from green to purple, because red and yellow mean trouble. */
function hueOf(name: string): number {
  let hash = 0;
  for (const character of name) hash = (hash * 31 + (character.codePointAt(0) ?? 0)) % 100_003;
  return 150 + ((hash * 67) % 180);
}
