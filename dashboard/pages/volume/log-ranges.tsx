import { Fragment, type VNode } from 'preact';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { RewindRange } from '../../../proto/http/volume-backups.ts';
import { useLoaded } from '../../api/use-loaded.ts';
import { Empty } from '../../components/card.tsx';
import { clockTime } from '../../model/format.ts';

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
  const endOf = ({ To }: RewindRange, isNewest: boolean): string =>
    isNewest && current && Date.parse(current.To) > Date.parse(To) ? current.To : To;
  return (
    <table class="list">
      <thead>
        <tr>
          <th>Restorable from</th>
          <th>To (your time)</th>
        </tr>
      </thead>
      <tbody>
        {data.toReversed().map((range, index) => (
          <Fragment key={range.From}>
            {index > 0 && (
              <tr class="warn toned">
                <td colSpan={2}>No moment in this gap can be restored.</td>
              </tr>
            )}
            <tr>
              <td>{clockTime(range.From)}</td>
              <td>{clockTime(endOf(range, index === 0))}</td>
            </tr>
          </Fragment>
        ))}
      </tbody>
    </table>
  );
}
