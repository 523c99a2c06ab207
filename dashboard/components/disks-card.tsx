import type { VNode } from 'preact';

import { capitalize } from '../../common/pure/text/phrases.ts';
import type { DisksUse } from '../../proto/http/disks.ts';
import { useLoaded } from '../api/use-loaded.ts';
import { bytes, count, number } from '../model/format.ts';
import { Card, Empty } from './card.tsx';
import { missingText } from './missing-nodes.tsx';
import { TimeAgo } from './time-ago.tsx';

/** What uses a node's disks. The node walks its directories for that, so the card loads once, and accepts a recent measurement. */
export function DisksCard({ id }: { readonly id: string }): VNode {
  const { data, error } = useLoaded(id, async (client, signal) => {
    for (;;) {
      const use = await client.get<DisksUse>(`/shoal/usage/disks?nodes=${id}`, signal);
      if (use.Missing[0]?.Code !== 'measuring') return use;
    }
  });
  const at = data?.Disks[0]?.MeasuredAt;
  return (
    <Card title="Disk use" aside={at && <TimeAgo time={at} />}>
      {!at && <Empty>{data ? missingText(data.Missing) : capitalize(error ?? 'measuring…')}</Empty>}
      {data?.Disks.map(({ Path, Users, ...disk }) => (
        <ul key={Path} class="rows">
          <li>
            <strong class="mono">{Path}</strong>: {bytes(disk.UsedBytes)} of {bytes(disk.Bytes)}
            {disk.Inodes > 0 && `, ${number(disk.UsedInodes)} of ${count(disk.Inodes, 'inode')}`}
          </li>
          {Users.filter(({ Bytes }) => Bytes > 0).map(({ Kind, Name, ...user }) => (
            <li key={`${Kind} ${Name}`}>
              {Name ? `↳ ${Name}` : capitalize(Kind.replace('-', ' '))}{' '}
              <strong>{bytes(user.Bytes)}</strong>
              <span class="muted">
                {user.Inodes > 0 && ` · ${count(user.Inodes, 'inode')}`}
                {user.FreeableBytes > 0 &&
                  ` · Shoal frees ${bytes(user.FreeableBytes)} when needed`}
              </span>
              <div class="detail">{user.Remedy}</div>
            </li>
          ))}
        </ul>
      ))}
    </Card>
  );
}
