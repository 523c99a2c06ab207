import { useHosts } from '../api/use-hosts.ts';
import { UnmeasuredHosts } from '../components/missing-nodes.tsx';
import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import { Empty } from '../components/card.tsx';
import { NodeTable } from '../components/node-table.tsx';
import { Page } from '../components/page.tsx';
import { matches, SearchBox } from '../components/search-box.tsx';
import type { Cluster } from '../model/cluster.ts';
import { count } from '../model/format.ts';
import { nodeHealth } from '../model/health.ts';

export function NodesPage({ cluster: { nodes } }: { readonly cluster: Cluster }): VNode {
  const search = useSignal('');
  const hosts = useHosts();
  const managers = nodes.filter(({ Role }) => Role === 'manager').length;
  const found = nodes.filter((node) =>
    matches(search.value, node.Hostname, node.Address, node.Role, nodeHealth(node).label),
  );
  return (
    <Page
      title="Nodes"
      subtitle={`${count(managers, 'manager')} · ${count(nodes.length - managers, 'worker')}`}
      actions={<SearchBox label="Filter nodes" text={search} />}
    >
      <UnmeasuredHosts hosts={hosts} />
      <div class="card">
        {found.length === 0 ? (
          <Empty>No node matches.</Empty>
        ) : (
          <NodeTable nodes={found} hosts={hosts} rows={100} />
        )}
      </div>
    </Page>
  );
}
