import { capitalize } from '../../common/pure/text/phrases.ts';
import type { Node, Task } from '../../proto/http/docker-objects.ts';
import { useHosts } from '../api/use-hosts.ts';
import { amountsOf, resources } from '../model/host-use.ts';
import type { VNode } from 'preact';

import type { NodeSummary } from '../../proto/http/cluster-summary.ts';
import { drainOutage } from '../../proto/http/moves.ts';
import { setAvailability } from '../api/actions.ts';
import { filters } from '../api/client.ts';
import { useSession } from '../api/session.ts';
import { useLive, useRoute } from '../api/use-live.ts';
import { Action } from '../components/action.tsx';
import { Card } from '../components/card.tsx';
import { DisksCard } from '../components/disks-card.tsx';
import { Facts, LabelsCard } from '../components/facts.tsx';
import { UseMeter } from '../components/meter.tsx';
import { Page } from '../components/page.tsx';
import { ProblemsAbout } from '../components/problems-about.tsx';
import { TasksCard } from '../components/tasks-card.tsx';
import { TimeAgo } from '../components/time-ago.tsx';
import { UsageCard } from '../components/usage-card.tsx';
import { type Cluster, roleOf, runningOn } from '../model/cluster.ts';
import { count } from '../model/format.ts';
import { nodeHealth } from '../model/health.ts';

export function NodePage({
  cluster,
  node,
}: {
  readonly cluster: Cluster;
  readonly node: NodeSummary;
}): VNode {
  const { data: details } = useLive<Node>(`/nodes/${node.ID}`, node.ID);
  const tasks = useLive<readonly Task[]>(`/tasks?${filters({ node: [node.ID] })}`, node.ID);
  const { stacks } = useSession();
  const hosts = useHosts();
  const platform = details?.Description.Platform;
  const problems = cluster.problems.filter(({ Subject }) => Subject.ID === node.ID);
  const reported = node.State === 'ready' || node.Message === '' ? node.Warnings : [node.Message];
  const notices = problems.length > 0 ? [] : reported;
  return (
    <Page
      title={node.Hostname}
      health={nodeHealth(node)}
      subtitle={`${roleOf(node)} · ${node.Address}`}
      actions={<Availability node={node} />}
    >
      <ProblemsAbout problems={problems} />
      {notices.map((text) => (
        <p key={text} class="notice warn">
          {capitalize(text)}
        </p>
      ))}
      <div class="columns">
        <div>
          <UsageCard key={node.ID} of="node" id={node.ID} />
          <TasksCard cluster={cluster} tasks={tasks} of="node" />
          {stacks === undefined && <DisksCard key={`disks ${node.ID}`} id={node.ID} />}
        </div>
        <div>
          <Card title="Resources">
            <Facts
              rows={Object.fromEntries(
                resources.map((name) => [
                  name,
                  <UseMeter key={name} amounts={amountsOf(name, [node], hosts)} />,
                ]),
              )}
            />
          </Card>
          <Card title="Details">
            <Facts
              rows={{
                ID: <span class="mono">{node.ID}</span>,
                Availability: node.Availability,
                Engine: node.EngineVersion,
                Platform: platform && `${platform.OS}/${platform.Architecture}`,
                Joined: details && <TimeAgo time={details.CreatedAt} />,
              }}
            />
          </Card>
          <LabelsCard labels={details?.Spec.Labels} />
        </div>
      </div>
    </Page>
  );
}

/** One button for both directions, so that it keeps the keyboard's focus when the node changes. */
function Availability({ node }: { readonly node: NodeSummary }): VNode | null {
  const { client, stacks } = useSession();
  if (stacks !== undefined) return null;
  const isActive = node.Availability === 'active';
  return (
    <Action
      verb={isActive ? 'Drain' : 'Activate'}
      subject={node.Hostname}
      run={() => setAvailability(client, node.ID, isActive ? 'drain' : 'active')}
    >
      {isActive ? <DrainedTasks node={node} /> : <p>The node will receive new tasks again.</p>}
      {isActive && <DrainedVolumes nodeId={node.ID} />}
    </Action>
  );
}

function DrainedTasks({ node }: { readonly node: NodeSummary }): VNode {
  const { data, error } = useRoute('GET /shoal/nodes/:id/drain', { id: node.ID }, node.ID);
  if (data === undefined) return <p class="muted">{capitalize(error ?? 'loading…')}</p>;
  const outage = drainOutage(node.Hostname, data);
  return (
    <p class={outage && 'notice bad'}>
      The node runs {count(runningOn(node), 'task')}.{' '}
      {outage ?? 'Replicas move to other nodes, and tasks of global services stop.'}
    </p>
  );
}

/** What a drain would do with each volume of the node. */
function DrainedVolumes({ nodeId }: { readonly nodeId: string }): VNode {
  const { data, error } = useRoute('GET /shoal/nodes/:id/volumes', { id: nodeId }, nodeId);
  if (data === undefined)
    return (
      <p class="muted">{error === undefined ? 'Loading…' : `Its volumes are unknown: ${error}`}</p>
    );
  return (
    <>
      {data.map(({ Name, Services, Fate, Text }) => (
        <p key={Name} class={Fate === 'blocked' ? 'notice warn' : ''}>
          <span>
            <bdi class="mono">{Name}</bdi>
            {Services.length > 0 && ` (${Services.join(', ')})`} {Text}.
          </span>
        </p>
      ))}
    </>
  );
}
