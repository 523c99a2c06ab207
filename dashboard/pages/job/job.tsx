import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import type { Task } from '../../../proto/http/docker-objects.ts';
import type { Job, JobRunInfo } from '../../../proto/http/jobs.ts';
import { filters } from '../../api/client.ts';
import { useSession } from '../../api/session.ts';
import { useLive, useRoute } from '../../api/use-live.ts';
import { Action } from '../../components/action.tsx';
import { Badge } from '../../components/badge.tsx';
import { Card, Empty } from '../../components/card.tsx';
import { Facts } from '../../components/facts.tsx';
import { LoadError } from '../../components/list-card.tsx';
import { Page } from '../../components/page.tsx';
import { ProblemsAbout } from '../../components/problems-about.tsx';
import { ServiceLinks } from '../../components/service-links.tsx';
import { TimeAgo, TimeUntil } from '../../components/time-ago.tsx';
import type { Cluster, ShownService } from '../../model/cluster.ts';
import { jobPollMs, runDuration, runHealth } from '../../model/jobs.ts';
import { RunLogCard } from './run-log.tsx';

const triggers = { deploy: 'by a deployment', schedule: 'on schedule', manual: 'by hand' } as const;

const overlaps: Readonly<Record<string, string>> = {
  skip: 'a run is skipped while another is active',
  replace: 'a new run replaces an active one',
  allow: 'runs may overlap',
};

interface JobProps {
  readonly cluster: Cluster;
  readonly service: ShownService;
}

export function JobPage({ cluster, service }: JobProps): VNode {
  const { ID: id, Name, Image, problem } = service;
  const { client, mayReadLogs } = useSession();
  const { data: job, error } = useRoute('GET /shoal/jobs/:id', { id }, id, jobPollMs);
  const tasks = useLive<readonly Task[]>(`/tasks?${filters({ service: [id] })}`, id);
  const chosen = useSignal<number | undefined>(undefined);
  const runs = job?.Runs.toReversed() ?? [];
  const shown = runs.find(({ Iteration }) => Iteration === chosen.value) ?? runs[0];
  const newestFirst = tasks.data?.toSorted(
    (left, right) => Date.parse(right.CreatedAt) - Date.parse(left.CreatedAt),
  );
  const byRun = Map.groupBy(newestFirst ?? [], (task) => task.JobIteration?.Index ?? 0);
  const start = async (): Promise<void> => {
    await client.post(`/shoal/jobs/${id}/run`, {});
    chosen.value = undefined;
  };
  return (
    <Page
      title={Name}
      {...(job && { health: runHealth(runs[0]) })}
      subtitle={`${service.Mode} · ${Image}`}
      actions={
        <Action verb="Run" label="Run now" subject={Name} isPrimary run={start}>
          <p>A new run starts with the job&apos;s current settings.</p>
          {job?.Cron && <p>The schedule does not change, and {overlaps[job.Cron.Overlap]}.</p>}
        </Action>
      }
    >
      <LoadError error={error ?? tasks.error} />
      <ProblemsAbout problems={problem ? [problem] : []} />
      <div class="columns">
        <div>
          <Card title="Runs">
            {runs.length === 0 && <Empty>{job ? 'The job has not run yet.' : 'Loading…'}</Empty>}
            <ul class="rows">
              {runs.map((run) => (
                <li key={run.Iteration} class="release">
                  <Run run={run} tasks={byRun.get(run.Iteration) ?? []} />
                  {mayReadLogs && (
                    <button
                      type="button"
                      class="small"
                      aria-label={`Log of run started at ${run.StartedAt}`}
                      aria-pressed={run === shown}
                      onClick={() => (chosen.value = run.Iteration)}
                    >
                      Log
                    </button>
                  )}
                </li>
              ))}
            </ul>
          </Card>
          {mayReadLogs && shown && tasks.data && (
            <RunLogCard
              key={shown.Iteration}
              cluster={cluster}
              run={shown}
              tasks={byRun.get(shown.Iteration) ?? []}
            />
          )}
        </div>
        <div>{job && <DetailsCard job={job} service={service} />}</div>
      </div>
    </Page>
  );
}

function Run({ run, tasks }: { readonly run: JobRunInfo; readonly tasks: readonly Task[] }): VNode {
  const duration = runDuration(run);
  const error = tasks.find(({ Status }) => Status.Err !== undefined)?.Status.Err;
  return (
    <div>
      <Badge health={runHealth(run)} />
      <div class="detail">
        Started {triggers[run.Trigger]} {run.StartedAt && <TimeAgo time={run.StartedAt} />}
        {duration && ` · took ${duration}`}
      </div>
      {run.State !== 'complete' && <div class="detail">{error}</div>}
    </div>
  );
}

function DetailsCard({
  job: { Cron },
  service,
}: {
  readonly job: Job;
  readonly service: ShownService;
}): VNode {
  return (
    <Card title="Details">
      <Facts
        rows={{
          Schedule: Cron ? (
            <span class="mono">{Cron.Schedule}</span>
          ) : (
            'none: it runs when it is deployed'
          ),
          'Time zone': Cron?.TimeZone,
          'Next run': Cron?.NextRunAt && (
            <>
              <TimeUntil time={Cron.NextRunAt} />
              <div class="detail">{new Date(Cron.NextRunAt).toLocaleString()}, your time</div>
            </>
          ),
          Overlap: Cron && overlaps[Cron.Overlap],
          Skipped: Cron?.LastSkippedAt && (
            <>
              {Cron.SkippedRuns}, last <TimeAgo time={Cron.LastSkippedAt} />
            </>
          ),
          Stack: service.Stack,
          Service: <ServiceLinks services={[service]} />,
        }}
      />
    </Card>
  );
}
