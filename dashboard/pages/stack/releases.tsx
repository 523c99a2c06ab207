import type { VNode } from 'preact';

import type { ReleaseSummary, Stack } from '../../../proto/http/stacks.ts';
import type { Live } from '../../api/use-live.ts';
import { Badge } from '../../components/badge.tsx';
import { Card, Empty } from '../../components/card.tsx';
import { TimeAgo } from '../../components/time-ago.tsx';
import { isInProgress, releaseHealth } from '../../model/stacks.ts';
import { Checkpoint } from './checkpoint.tsx';
import { Rollback } from './rollback.tsx';

/** A stack's releases with their verdicts, newest first. */
export function ReleasesCard({
  name,
  stack: { data, error },
}: {
  readonly name: string;
  readonly stack: Live<Stack>;
}): VNode {
  const releases = data?.Releases ?? [];
  const isBusy = releases.some(isInProgress);
  return (
    <Card title="Releases">
      {releases.length === 0 ? (
        <Empty>
          {data ? 'No releases. Only shoal deploy records them.' : (error ?? 'Loading…')}
        </Empty>
      ) : (
        <ul class="rows">
          {releases.map((release) => (
            <li key={release.Number} class="release">
              <Verdict release={release} />
              {release.Kept && !release.Current && !isBusy && (
                <Rollback name={name} to={release.Number} />
              )}
            </li>
          ))}
        </ul>
      )}
    </Card>
  );
}

function Verdict({ release }: { readonly release: ReleaseSummary }): VNode {
  const { Number: number, Current, Summary, RollbackTo, Actor, Failure, RollbackFailure } = release;
  const what = RollbackTo === undefined ? Summary : `returns to release ${RollbackTo}`;
  return (
    <div>
      <strong>Release {number}</strong> <Badge health={releaseHealth(release)} />{' '}
      {Current && <span class="tag">current</span>}
      {release.DataBefore !== undefined && (
        <div>The data is back to before release {release.DataBefore}.</div>
      )}
      {Failure && <div>{Failure.Cause}</div>}
      {RollbackFailure && <div>The rollback failed too: {RollbackFailure.Cause}</div>}
      {release.SiteFailure && <div>After the rollback, {release.SiteFailure}.</div>}
      <div class="detail">
        {what} · by {Actor.replace(/^user:/, '')} · <TimeAgo time={release.StartedAt} />
        {release.Origin?.Commit && ` · commit ${release.Origin.Commit.slice(0, 8)}`}
        {release.Origin?.Dirty && ' with uncommitted changes'}
      </div>
      {release.Checkpoint && <Checkpoint checkpoint={release.Checkpoint} />}
    </div>
  );
}
