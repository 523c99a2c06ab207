import { capitalize } from '../../common/pure/text/phrases.ts';
import { useSession } from '../api/session.ts';
import { useHosts } from '../api/use-hosts.ts';
import { useRoute } from '../api/use-live.ts';
import { useStacks } from '../api/use-stacks.ts';
import { UnmeasuredHosts } from '../components/missing-nodes.tsx';
import { amountsOf, type Hosts, resources } from '../model/host-use.ts';
import type { VNode } from 'preact';

import { Badge } from '../components/badge.tsx';
import { Card } from '../components/card.tsx';
import { Icon } from '../components/icon.tsx';
import { LoadError } from '../components/list-card.tsx';
import { NodeTable } from '../components/node-table.tsx';
import { Page } from '../components/page.tsx';
import { RisksCard } from '../components/risks-card.tsx';
import { Stat, UseStat } from '../components/stat.tsx';
import { TimeAgo } from '../components/time-ago.tsx';
import { TimelineCard } from '../components/timeline-card.tsx';
import { useFirst } from '../components/use-first.tsx';
import { type Cluster, imageOf } from '../model/cluster.ts';
import { count, number, sum } from '../model/format.ts';
import {
  countHealthy,
  isDone,
  isJob,
  kindWords,
  problemHealth,
  runningText,
  serviceHealth,
} from '../model/health.ts';
import { problemHref } from '../model/problems.ts';
import { hrefOf, stackHref } from '../model/route.ts';
import { countCauses, effectLines, groupProblems } from '../../proto/http/problem-groups.ts';

/** A backup ends a risk without an event. */
const risksPollMs = 15_000;

interface Props {
  readonly cluster: Cluster;
}

export function OverviewPage({ cluster }: Props): VNode {
  const { nodes, services } = cluster;
  const hosts = useHosts();
  const limit = useSession().stacks?.join(', ');
  const stacks = new Set(services.map(({ Stack }) => Stack).filter((name) => name !== ''));
  const subtitle = [
    count(nodes.length, 'node'),
    count(stacks.size, 'stack'),
    count(services.length, 'service'),
  ];
  return (
    <Page title="Overview" subtitle={subtitle.join(' · ')}>
      <OfflineStacks />
      {limit === undefined ? (
        <ProblemsAndRisks cluster={cluster} />
      ) : (
        <>
          <p class="muted">
            This token is limited to {limit}. Other stacks, the problems of nodes, and risks are not
            shown.
          </p>
          <Problems cluster={cluster} openRisks={undefined} />
        </>
      )}
      <Totals cluster={cluster} hosts={hosts} />
      <UnmeasuredHosts hosts={hosts} />
      <div class="columns">
        <Card title="Nodes" aside={<a href={hrefOf('map')}>Open the map</a>}>
          <NodeTable nodes={nodes} hosts={hosts} rows={6} />
        </Card>
        <div>
          <InProgress cluster={cluster} />
          <TimelineCard
            title="Latest changes"
            limit={4}
            aside={<a href={hrefOf('timeline')}>See all</a>}
          />
        </div>
      </div>
    </Page>
  );
}

function ProblemsAndRisks({ cluster }: Props): VNode {
  const { data: risks, error } = useRoute('GET /shoal/risks', {}, '', risksPollMs);
  const openRisks = risks?.filter(({ Accepted }) => Accepted === undefined).length;
  return (
    <>
      <Problems cluster={cluster} openRisks={openRisks} />
      <LoadError error={error} />
      <RisksCard risks={risks ?? []} />
    </>
  );
}

function Problems({
  cluster: { problems },
  openRisks,
}: Props & { readonly openRisks: number | undefined }): VNode {
  const [shown, more] = useFirst(groupProblems(problems), 6);
  const open = countCauses(problems);
  if (problems.length === 0)
    return (
      <p class={openRisks ? 'notice warn' : 'notice good'}>
        {!openRisks && <Icon name="check" />}
        <span>
          <strong>No problems.</strong>{' '}
          {openRisks ? `But the cluster has ${count(openRisks, 'open risk')}.` : ''}
        </span>
      </p>
    );
  return (
    <Card
      title={open > 0 ? 'Problems' : 'Maintenance'}
      aside={open > 0 && <span class="muted">{number(open)} open</span>}
    >
      <ul class="rows">
        {shown.map(({ cause: problem, effects, level }) => (
          <li key={problem.ID} class="problem">
            <Badge
              health={problemHealth(
                level === 'critical' ? { ...problem, Severity: level } : problem,
              )}
            />
            <div>
              <a href={problemHref(problem)}>{problem.Subject.Name || 'Cluster'}</a>{' '}
              <span class="muted">
                {kindWords(problem)} · began <TimeAgo time={problem.Since} />
              </span>
              <div>{problem.Cause}</div>
              <div class="detail">{capitalize(problem.Remedy)}</div>
              {effectLines(effects).map((line) => (
                <div key={line}>{line}</div>
              ))}
            </div>
          </li>
        ))}
      </ul>
      {more}
    </Card>
  );
}

function OfflineStacks(): VNode | null {
  const stacks = useStacks().data?.filter(({ Offline }) => Offline) ?? [];
  if (stacks.length === 0) return null;
  return (
    <ul class="notice warn offline" aria-label="Offline stacks">
      {stacks.map(({ Name, Offline }) => (
        <li key={Name}>
          <a href={stackHref(Name)}>{Name}</a> is{' '}
          {Offline === 'maintenance' ? 'in maintenance' : Offline}.
        </li>
      ))}
    </ul>
  );
}

function Totals({ cluster: { nodes, services }, hosts }: Props & { readonly hosts: Hosts }): VNode {
  const ready = nodes.filter(({ State }) => State === 'ready');
  const lasting = services.filter((service) => !isJob(service) && !isDone(service));
  const counts = [
    ['Nodes ready', ready.length, nodes.length],
    ['Services healthy', ...countHealthy(services)],
    [
      'Replicas running',
      sum(lasting, (each) => Math.min(each.Running, each.Desired)),
      sum(lasting, (each) => each.Desired),
    ],
  ] as const;
  return (
    <dl class="stats totals">
      {counts.map(([label, value, total]) => (
        <Stat
          key={label}
          label={label}
          value={value}
          total={total}
          format={number}
          tone={value < total ? 'warn' : 'good'}
        />
      ))}
      {resources.map((name) => (
        <UseStat key={name} label={`${name} in use`} amounts={amountsOf(name, ready, hosts)} />
      ))}
    </dl>
  );
}

function InProgress({ cluster }: Props): VNode | null {
  const busy = cluster.services.filter((service) => serviceHealth(service).tone === 'busy');
  const [shown, more] = useFirst(busy, 5);
  if (busy.length === 0) return null;
  return (
    <Card title="In progress">
      <ul class="rows">
        {shown.map((service) => (
          <li key={service.ID} class="progress">
            <a href={hrefOf('services', service.ID)}>{service.Name}</a>
            <Badge health={serviceHealth(service)} />
            <span class="detail">
              {runningText(service)} · {imageOf(service)}
            </span>
          </li>
        ))}
      </ul>
      {more}
    </Card>
  );
}
