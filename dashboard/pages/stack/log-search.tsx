import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { LogSearch } from '../../../proto/http/log-search.ts';
import type { StackSummary } from '../../../proto/http/stacks.ts';
import { messageOf } from '../../api/client.ts';
import { useSession } from '../../api/session.ts';
import { type Live, useRoute } from '../../api/use-live.ts';
import { releasePollMs } from '../../api/use-stacks.ts';
import { Card, Empty } from '../../components/card.tsx';
import type { Cluster } from '../../model/cluster.ts';
import { releaseHealth } from '../../model/stacks.ts';
import { LogResults } from './log-results.tsx';

interface SearchProps {
  readonly cluster: Cluster;
  readonly stack: Pick<StackSummary, 'Name' | 'Services'>;
  /** Limits the search to the service with this name. */
  readonly only?: string;
}

/** The value is a number of seconds, unless it is `all` or `custom`. */
const ranges = [
  ['900', 'Last 15 minutes'],
  ['3600', 'Last hour'],
  ['86400', 'Last 24 hours'],
  ['604800', 'Last 7 days'],
  ['all', 'All kept logs'],
  ['custom', 'Custom times'],
] as const;

/** Searches the logs of a stack's tasks on their nodes. */
export function LogSearchCard({ cluster, stack, only }: SearchProps): VNode {
  const [query, setQuery] = useState<URLSearchParams>();
  const { data, error } = useSearch(stack.Name, query);
  const waiting = query
    ? 'Searching…'
    : 'Finds plain text, in any case, in the logs of the running tasks and of earlier ones that the nodes still keep.';
  return (
    <Card title="Search logs">
      <form
        class="filters"
        onSubmit={(event) => {
          event.preventDefault();
          setQuery(queryOf(new FormData(event.currentTarget)));
        }}
      >
        <label class="field text">
          Text
          <input name="grep" type="search" maxLength={1000} placeholder="Empty for all lines" />
        </label>
        <TimeRange name={stack.Name} />
        {only !== undefined && <input type="hidden" name="service" value={only} />}
        <button type="submit" class="primary">
          Search
        </button>
        {stack.Services.length > 1 && <ServiceChoice services={stack.Services} />}
      </form>
      {data && <LogResults cluster={cluster} search={data} text={query?.get('grep') ?? ''} />}
      {error !== undefined && (
        <p class="notice bad search-error" role="alert">
          {capitalize(error)}
        </p>
      )}
      {!data && error === undefined && <Empty>{waiting}</Empty>}
    </Card>
  );
}

function TimeRange({ name }: { readonly name: string }): VNode {
  const { data } = useRoute('GET /shoal/stacks/:name', { name }, name, releasePollMs(false));
  const [range, setRange] = useState('3600');
  return (
    <>
      <label class="field">
        Time range or release
        <select
          name="range"
          value={range}
          onChange={(event) => setRange(event.currentTarget.value)}
        >
          {ranges.map(([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
          {data?.Releases.map((release) => (
            <option key={release.Number} value={`release ${release.Number}`}>
              Release {release.Number} ({releaseHealth(release).label.toLowerCase()})
            </option>
          ))}
        </select>
      </label>
      {range === 'custom' &&
        ['From', 'To'].map((end) => (
          <label key={end} class="field time">
            {end}
            <input
              name={end}
              type="datetime-local"
              step={1}
              min="1971-01-01T00:00"
              max="9999-01-01T00:00"
            />
          </label>
        ))}
    </>
  );
}

function ServiceChoice({ services }: { readonly services: StackSummary['Services'] }): VNode {
  return (
    <div class="choices" role="group" aria-label="Only these services">
      <span class="muted">Only in</span>
      {services.map(({ ID, Name }) => (
        <label key={ID} class="toggle">
          <input type="checkbox" name="service" value={Name} />
          {Name}
        </label>
      ))}
    </div>
  );
}

/** Custom times are in the browser's time zone, and the end includes its whole second. */
function queryOf(form: FormData): URLSearchParams {
  const text = (name: string): string => (form.get(name) as string | null) ?? '';
  const services = (form.getAll('service') as string[]).join(',');
  const query = new URLSearchParams({ grep: text('grep').trim(), services });
  const [, release] = text('range').split('release ');
  if (release !== undefined) query.set('release', release);
  const seconds = Number(text('range'));
  if (seconds > 0) query.set('since', String(Math.floor(Date.now() / 1000) - seconds));
  if (text('From') !== '') query.set('since', String(Date.parse(text('From')) / 1000));
  if (text('To') !== '') query.set('until', `${Date.parse(text('To')) / 1000}.999999999`);
  return query;
}

/** Runs a search once for each query object. A new one cancels the one before. */
function useSearch(stack: string, query: URLSearchParams | undefined): Live<LogSearch> {
  const { client } = useSession();
  const [state, setState] = useState<Live<LogSearch> & { readonly query?: URLSearchParams }>({});
  useEffect(() => {
    if (query === undefined) return undefined;
    const replaced = new AbortController();
    const path = `/shoal/stacks/${encodeURIComponent(stack)}/logs/search?${query}`;
    client.get<LogSearch>(path, replaced.signal).then(
      (data) => setState({ query, data }),
      (error: unknown) => {
        if (!replaced.signal.aborted) setState({ query, error: messageOf(error) });
      },
    );
    return () => replaced.abort();
  }, [client, stack, query]);
  return state.query === query ? state : {};
}
