import type { VNode } from 'preact';
import { useState } from 'preact/hooks';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { RewindRange, VolumeSnapshot } from '../../../proto/http/volume-backups.ts';
import { useSession } from '../../api/session.ts';
import { useRoute } from '../../api/use-live.ts';
import { useLoaded } from '../../api/use-loaded.ts';
import { Action } from '../../components/action.tsx';
import { Badge } from '../../components/badge.tsx';
import { Card, Empty } from '../../components/card.tsx';
import { Facts } from '../../components/facts.tsx';
import { LoadError } from '../../components/list-card.tsx';
import { TimeAgo, TimeUntil } from '../../components/time-ago.tsx';
import { useFirst } from '../../components/use-first.tsx';
import { Verified } from '../../components/verified.tsx';
import { bytes } from '../../model/format.ts';
import { volumePollMs } from '../../model/volumes.ts';
import { LogRanges } from './log-ranges.tsx';

/** The schedule, the latest result and the snapshots of a volume that has a home. */
export function BackupsCard({ name }: { readonly name: string }): VNode {
  const { client } = useSession();
  const [isBusy, setBusy] = useState(false);
  const query = { name };
  const { data: status, error } = useRoute(
    'GET /shoal/volumes/backup',
    { query },
    name,
    volumePollMs(isBusy),
  );
  if (status && status.Served < status.Requested !== isBusy) setBusy(!isBusy);
  const run = async (): Promise<void> => {
    await client.post(`/shoal/volumes/backup?${new URLSearchParams(query)}`, {});
  };
  const aside = isBusy ? (
    <Badge health={{ tone: 'busy', label: 'Backing up' }} />
  ) : (
    <Action verb="Back up" subject={name} run={run}>
      <p>
        A snapshot goes to the backup repository. The tasks pause briefly, unless
        x-shoal.backup.mode says otherwise. As after every backup, the snapshots that
        x-shoal.backup.keep does not keep are then removed.
      </p>
    </Action>
  );
  return (
    <Card title="Backups" aside={aside}>
      <LoadError error={error} />
      {status && status.Error !== '' && (
        <p class={status.Failed ? 'notice bad' : 'notice warn'}>
          The last backup {status.Failed ? 'failed' : 'had a problem'}: {status.Error}
        </p>
      )}
      {status && (
        <>
          <Facts
            rows={{
              Schedule:
                status.Schedule === '' ? 'none' : <span class="mono">{status.Schedule} (UTC)</span>,
              Next: status.DueAt && <TimeUntil time={status.DueAt} />,
              Keeps: status.Keep,
              Last: status.Last ? <TimeAgo time={status.Last.Time} /> : 'never',
              Verified: status.Last && <Verified verification={status.Verification} />,
              Pause: status.Last?.Pause?.Text,
            }}
          />
          <Snapshots
            name={name}
            version={`${status.Last?.Snapshot} ${status.Verification?.Damage}`}
            log={status.Log}
          />
        </>
      )}
    </Card>
  );
}

/** Listing reads the repository, so it happens again only after a backup or a change of the damage. */
function Snapshots({
  name,
  version,
  log,
}: {
  readonly name: string;
  readonly version: string;
  readonly log: RewindRange | undefined;
}): VNode {
  const path = `/shoal/volumes/snapshots?${new URLSearchParams({ name })}`;
  const { data, error } = useLoaded(version, (client, signal) =>
    client.get<readonly VolumeSnapshot[]>(path, signal),
  );
  const [shown, more] = useFirst(data?.toReversed() ?? [], 10);
  if (error !== undefined) return <Empty>{capitalize(error)}</Empty>;
  if (shown.length === 0)
    return <Empty>{data ? 'No snapshots yet.' : 'Reading the repository…'}</Empty>;
  return (
    <>
      {data?.some(({ Base }) => Base) && <LogRanges name={name} version={version} current={log} />}
      <table class="list">
        <thead>
          <tr>
            <th>Snapshot</th>
            <th>Taken</th>
            <th>Size</th>
            <th class="wide">Node</th>
          </tr>
        </thead>
        <tbody>
          {shown.map(({ ID, Time, Size, Node, Content, Damaged }) => (
            <tr key={ID}>
              <td>
                <span class="mono">{ID.slice(0, 8)}</span>{' '}
                {Content === 'command' && <span class="tag">command output</span>}
                {Damaged === true && <Badge health={{ tone: 'bad', label: 'Damaged' }} />}
              </td>
              <td>
                <TimeAgo time={Time} />
              </td>
              <td class="figure">{bytes(Size)}</td>
              <td class="wide muted">{Node}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {more}
    </>
  );
}
