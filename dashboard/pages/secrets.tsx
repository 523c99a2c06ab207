import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import { useSession } from '../api/session.ts';
import { useRoute } from '../api/use-live.ts';
import { Empty } from '../components/card.tsx';
import { ListCard } from '../components/list-card.tsx';
import { Page } from '../components/page.tsx';
import { matches, SearchBox } from '../components/search-box.tsx';
import { ServiceLinks } from '../components/service-links.tsx';
import { TimeAgo } from '../components/time-ago.tsx';
import type { Cluster } from '../model/cluster.ts';
import { compareNames, count } from '../model/format.ts';

interface SecretsProps {
  readonly cluster: Cluster;
  /** The first text of the search box. */
  readonly filter: string;
}

const title = 'Secrets and configs';
const pollMs = 10_000;

export function SecretsPage(props: SecretsProps): VNode {
  if (useSession().role !== 'monitor') return <SecretList {...props} />;
  return (
    <Page title={title}>
      <div class="card">
        <Empty>
          The monitor role may not list secrets and configs. Log in with a read-only token.
        </Empty>
      </div>
    </Page>
  );
}

/** The list polls, because most events of a busy cluster are about tasks and do not change it. */
function SecretList({ cluster, filter }: SecretsProps): VNode {
  const search = useSignal(filter);
  const all = useRoute('GET /shoal/secrets', {}, 'secrets', pollMs);
  const files = all.data ?? [];
  const found = files
    .map((file) => ({
      ...file,
      users: file.ServiceIDs.flatMap((id) => cluster.serviceById.get(id) ?? []),
    }))
    .filter(({ Name, Kind, Stack, users }) =>
      matches(search.value, Name, Kind, Stack, ...users.map((user) => user.Name)),
    )
    .sort((left, right) => compareNames(left.Name, right.Name));
  const secrets = files.filter(({ Kind }) => Kind === 'secret').length;
  return (
    <Page
      title={title}
      subtitle={
        all.data &&
        `${count(secrets, 'secret')} · ${count(files.length - secrets, 'config')} · values are never shown`
      }
      actions={<SearchBox label="Filter names" text={search} />}
    >
      <ListCard
        noun="secrets or configs"
        all={all}
        found={found}
        hint="Create one with shoal secret create, shoal config create, or in a stack file."
        head={
          <>
            <th>Name</th>
            <th>Used by</th>
            <th class="wide">Stack</th>
            <th>Created</th>
          </>
        }
        row={({ ID, Name, Kind, Stack, CreatedAt, users }) => (
          <tr key={`${Kind} ${ID}`}>
            <td class="name">
              <strong>{Name}</strong> <span class="tag">{Kind}</span>
            </td>
            <td class="name">
              <ServiceLinks
                services={users.toSorted((left, right) => compareNames(left.Name, right.Name))}
              />
            </td>
            <td class="wide muted">{Stack || '–'}</td>
            <td class="muted">
              <TimeAgo time={CreatedAt} />
            </td>
          </tr>
        )}
      />
    </Page>
  );
}
