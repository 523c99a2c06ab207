import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import type { StackSummary } from '../../proto/http/stacks.ts';
import { useStacks } from '../api/use-stacks.ts';
import { Badge } from '../components/badge.tsx';
import { ListCard } from '../components/list-card.tsx';
import { Page } from '../components/page.tsx';
import { matches, SearchBox } from '../components/search-box.tsx';
import { TimeAgo } from '../components/time-ago.tsx';
import type { Cluster } from '../model/cluster.ts';
import { compareNames, count } from '../model/format.ts';
import { stackHref } from '../model/route.ts';
import { releaseHealth, stackHealth } from '../model/stacks.ts';
import { Expiry } from '../components/expiry.tsx';

export function StacksPage({ cluster }: { readonly cluster: Cluster }): VNode {
  const search = useSignal('');
  const all = useStacks();
  const found = (all.data ?? [])
    .filter((stack) => matches(search.value, stack.Name, stackHealth(stack, cluster).label))
    .sort((left, right) => compareNames(left.Name, right.Name));
  return (
    <Page
      title="Stacks"
      subtitle={all.data && count(all.data.length, 'stack')}
      actions={<SearchBox label="Filter stacks" text={search} />}
    >
      <ListCard
        noun="stacks"
        all={all}
        found={found}
        hint="Create one with shoal deploy."
        head={
          <>
            <th>Stack</th>
            <th>State</th>
            <th class="wide">Services</th>
            <th>Latest release</th>
          </>
        }
        row={(stack) => <StackRow key={stack.Name} stack={stack} cluster={cluster} />}
      />
    </Page>
  );
}

function StackRow({
  stack,
  cluster,
}: {
  readonly stack: StackSummary;
  readonly cluster: Cluster;
}): VNode {
  const { Name, Services, Release } = stack;
  return (
    <tr>
      <td class="name">
        <a href={stackHref(Name)}>{Name}</a>
        {stack.Preview && (
          <div class="detail">
            <Expiry preview={stack.Preview} />
          </div>
        )}
      </td>
      <td>
        <Badge health={stackHealth(stack, cluster)} />
      </td>
      <td class="wide">{Services.length}</td>
      <td>
        {Release ? (
          <>
            <span class={`toned ${releaseHealth(Release).tone}`}>
              {Release.Number} · {releaseHealth(Release).label}
            </span>
            <div class="detail">
              <TimeAgo time={Release.StartedAt} />
            </div>
          </>
        ) : (
          <span class="muted">–</span>
        )}
      </td>
    </tr>
  );
}
