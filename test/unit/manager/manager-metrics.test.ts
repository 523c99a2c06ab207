// What a manager exports as it gains and loses the leadership, and how job runs become series.
import { expect, test } from 'vitest';

import { ManagerMetrics } from '../../../manager/reports/metrics/manager-metrics.ts';
import { PrometheusMetrics } from '../../../node/metrics/prometheus.ts';
import { JobRunState, newJobRun, newServiceJob } from '../../../proto/gen/objects.ts';
import { newServiceSpec } from '../../../proto/gen/specs.ts';
import { StoreFixture } from '../../lib/manager/store-fixture.ts';
import { scrapeText } from '../../lib/scrape.ts';

function setUp(problems = []) {
  const fixture = new StoreFixture();
  const metrics = new PrometheusMetrics();
  let notify;
  const onLeadership = (handler) => {
    notify = handler;
    return () => undefined;
  };
  const proposer = { view: fixture.view, onLeadership };
  const manager = new ManagerMetrics({
    metrics,
    proposer,
    nodeId: 'n1',
    problems: () => problems,
    voters: () => [1],
    isAnswering: () => false,
  });
  const scrape = async (prefix) => {
    return (await scrapeText(metrics)).split('\n').filter((line) => line.startsWith(prefix));
  };
  const elect = (term, leader?) => notify({ term, leader, self: leader === 1 });
  return { fixture, manager, scrape, elect };
}

test('services are exported only while the manager leads, with their stack as text', async () => {
  const { fixture, manager, scrape, elect } = setUp();
  const labels = new Map([['com.docker.stack.namespace', 'a"} 1\nb']]);
  fixture.service('web', { spec: newServiceSpec({ name: 'web', labels }) });
  elect(1, 1);
  expect(await scrape('shoal_service_replicas_running')).toEqual([
    String.raw`shoal_service_replicas_running{service="web",stack="a\"} 1\nb",mode="replicated"} 0`,
  ]);
  elect(2, 2);
  expect(await scrape('shoal_service')).toEqual([]);
  elect(3, 1);
  manager[Symbol.dispose]();
  expect(await scrape('shoal_')).toEqual(['shoal_raft_leader_changes_total 2']);
});

test('the first leader and its re-election are not leader changes', async () => {
  const { scrape, elect } = setUp();
  elect(1, 2);
  elect(2);
  expect(await scrape('shoal_raft_has_leader')).toEqual(['shoal_raft_has_leader 0']);
  elect(2, 2);
  expect(await scrape('shoal_raft_leader_changes')).toEqual(['shoal_raft_leader_changes_total 0']);
});

test('a job stays failed while its next run is active', async () => {
  const { fixture, scrape, elect } = setUp();
  const { runComplete, runFailed, runReplaced, runActive } = JobRunState;
  const runs = [runComplete, runFailed, runReplaced, runActive].map((state, iteration) =>
    newJobRun({ iteration, state, endedAtMs: state === runActive ? 0 : 5000 + iteration }),
  );
  fixture.service('backup', { job: newServiceJob({ runs, skippedRuns: 4 }) });
  elect(1, 1);
  expect((await scrape('shoal_job')).map((line) => line.replace(/\{.*\}/, ''))).toEqual([
    'shoal_job_active_runs 1',
    'shoal_job_active_since_timestamp_seconds 1767225600',
    'shoal_job_skipped_runs_total 4',
    'shoal_job_last_run_failed 1',
    'shoal_job_last_success_timestamp_seconds 5',
  ]);
});

test('problems are counted by kind, and each has a series that names its subject', async () => {
  const Since = '1970-01-01T00:01:00Z';
  const { fixture, scrape, elect } = setUp([
    { Kind: 'service-down', Subject: { Type: 'service', ID: 'web', Name: 'shop_web' }, Since },
    { Kind: 'root-expiring', Subject: { Type: 'cluster', ID: '', Name: '' }, Since },
  ]);
  const labels = new Map([['com.docker.stack.namespace', 'shop']]);
  fixture.service('web', { spec: newServiceSpec({ name: 'shop_web', labels }) });
  elect(1, 1);
  expect(await scrape('shoal_problems{kind="service')).toEqual([
    'shoal_problems{kind="service-down",severity="critical"} 1',
    'shoal_problems{kind="service-degraded",severity="warning"} 0',
    'shoal_problems{kind="service-crashing",severity="warning"} 0',
  ]);
  expect(await scrape('shoal_problem_since')).toEqual([
    'shoal_problem_since_timestamp_seconds{kind="service-down",service="shop_web",stack="shop"} 60',
    'shoal_problem_since_timestamp_seconds{kind="root-expiring"} 60',
  ]);
});
