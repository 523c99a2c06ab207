import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import type { Job } from '../../proto/http/jobs.ts';
import { useRoute } from '../api/use-live.ts';
import { Badge } from '../components/badge.tsx';
import { ListCard } from '../components/list-card.tsx';
import { Page } from '../components/page.tsx';
import { matches, SearchBox } from '../components/search-box.tsx';
import { TimeAgo, TimeUntil } from '../components/time-ago.tsx';
import { compareNames, count } from '../model/format.ts';
import { jobPollMs, runDuration, runHealth } from '../model/jobs.ts';
import { hrefOf } from '../model/route.ts';

export function JobsPage(): VNode {
  const search = useSignal('');
  const all = useRoute('GET /shoal/jobs', {}, undefined, jobPollMs);
  const jobs = all.data ?? [];
  const found = jobs
    .filter(({ Name, Runs }) => matches(search.value, Name, runHealth(Runs.at(-1)).label))
    .sort((left, right) => compareNames(left.Name, right.Name));
  const scheduled = jobs.filter(({ Cron }) => Cron).length;
  return (
    <Page
      title="Jobs"
      subtitle={all.data && `${count(jobs.length, 'job')} · ${scheduled} with a schedule`}
      actions={<SearchBox label="Filter jobs" text={search} />}
    >
      <ListCard
        noun="jobs"
        all={all}
        found={found}
        hint="Add x-shoal.cron.schedule to a service in your Compose file, or let another service wait for it to complete."
        head={
          <>
            <th>Job</th>
            <th>Last run</th>
            <th class="wide">Started</th>
            <th class="wide">Took</th>
            <th class="wide">Schedule</th>
            <th>Next run</th>
          </>
        }
        row={(job) => <JobRow key={job.ID} job={job} />}
      />
    </Page>
  );
}

function JobRow({ job: { ID, Name, Mode, Cron, Runs } }: { readonly job: Job }): VNode {
  const last = Runs.at(-1);
  return (
    <tr>
      <td class="name">
        <a href={hrefOf('jobs', ID)}>{Name}</a>{' '}
        {Mode === 'global-job' && <span class="tag">global</span>}
      </td>
      <td>
        <Badge health={runHealth(last)} />
      </td>
      <td class="wide muted">{last?.StartedAt ? <TimeAgo time={last.StartedAt} /> : '–'}</td>
      <td class="wide muted figure">{(last && runDuration(last)) || '–'}</td>
      <td class="wide mono muted">{Cron ? `${Cron.Schedule} (${Cron.TimeZone})` : '–'}</td>
      <td>
        {Cron?.NextRunAt ? <TimeUntil time={Cron.NextRunAt} /> : <span class="muted">–</span>}
      </td>
    </tr>
  );
}
