import type { VNode } from 'preact';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { RewindRange } from '../../../proto/http/volume-backups.ts';
import { useLoaded } from '../../api/use-loaded.ts';
import { Badge } from '../../components/badge.tsx';
import { Empty } from '../../components/card.tsx';

interface Props {
  readonly name: string;
  /** The repository is read again only when this changes. */
  readonly version: string;
  /** The current log, whose end moves on meanwhile. */
  readonly current: RewindRange | undefined;
}

/** The times to which a database can be restored, newest first. */
export function LogRanges({ name, version, current }: Props): VNode {
  const path = `/shoal/volumes/log?${new URLSearchParams({ name })}`;
  const { data, error } = useLoaded(`${version} ${current === undefined}`, (client, signal) =>
    client.get<readonly RewindRange[]>(path, signal),
  );
  if (error !== undefined) return <Empty>{capitalize(error)}</Empty>;
  if (!data?.length)
    return <Empty>{data ? 'The log has no moment to restore.' : 'Reading the log…'}</Empty>;
  const endOf = ({ To }: RewindRange, isNewest: boolean): number =>
    Math.max(Date.parse(To), current && isNewest ? Date.parse(current.To) : 0);
  return (
    <table class="list">
      <thead>
        <tr>
          <th>Restorable from</th>
          <th>To</th>
        </tr>
      </thead>
      <tbody>
        {data.toReversed().map((range, index) => (
          <tr key={range.From}>
            <td>{new Date(range.From).toLocaleString()}</td>
            <td>
              {new Date(endOf(range, index === 0)).toLocaleString()}{' '}
              {index > 0 && <Badge health={{ tone: 'warn', label: 'A gap follows' }} />}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
