import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { VolumeMove, VolumeMoveRequest } from '../../../proto/http/volume-moves.ts';
import { isOperating, operationName, type ClusterVolume } from '../../../proto/http/volumes.ts';
import type { Client } from '../../api/client.ts';
import { useSession } from '../../api/session.ts';
import { useLoaded } from '../../api/use-loaded.ts';
import { Action } from '../../components/action.tsx';
import { Card } from '../../components/card.tsx';
import { Bar } from '../../components/meter.tsx';
import { TimeAgo } from '../../components/time-ago.tsx';
import type { Cluster } from '../../model/cluster.ts';
import { bytes } from '../../model/format.ts';
import { nodeHealth } from '../../model/health.ts';

interface MoveProps {
  readonly cluster: Cluster;
  readonly volume: ClusterVolume;
}

async function postMove(client: Client, request: VolumeMoveRequest): Promise<VolumeMove> {
  return (await (await client.post('/shoal/volumes/move', request)).json()) as VolumeMove;
}

/** The request never sets `Overwrite`, so the manager refuses a move that would lose data. Shoal never moves a host path. */
export function MoveAction({ cluster, volume }: MoveProps): VNode | null {
  const { client, stacks } = useSession();
  const { Name, Home, Services } = volume;
  if (stacks || Home === undefined || Name.startsWith('/') || isOperating(volume)) return null;
  const run = async (form: FormData): Promise<void> => {
    const Node = form.get('node');
    if (typeof Node !== 'string') throw new Error('there is no node to move to');
    await postMove(client, { Name, Node });
  };
  return (
    <Action verb="Move" subject={Name} isPrimary run={run}>
      <p>
        {Services.length > 0 &&
          `The data is copied while the tasks of ${Services.join(', ')} run. They then stop briefly for the last changes, and start on the new node. `}
        The old copy stays on {Home.Node}.
      </p>
      <Destination cluster={cluster} volume={volume} />
    </Action>
  );
}

function Destination({ cluster, volume }: MoveProps): VNode {
  const others = cluster.nodes.filter(({ ID }) => ID !== volume.Home?.NodeID);
  const chosen = useSignal('');
  if (others.length === 0) return <p class="notice warn">The cluster has no other node.</p>;
  return (
    <>
      <label class="field">
        Destination
        <select
          name="node"
          required
          onChange={(event) => (chosen.value = event.currentTarget.value)}
        >
          <option value="">Choose a node</option>
          {others.map((node) => {
            const { tone, label } = nodeHealth(node);
            return (
              <option key={node.ID} value={node.ID}>
                {tone === 'good' ? node.Hostname : `${node.Hostname} (${label.toLowerCase()})`}
              </option>
            );
          })}
        </select>
      </label>
      {chosen.value !== '' && <Effects key={chosen.value} Name={volume.Name} Node={chosen.value} />}
    </>
  );
}

/** What else the move does, from a dry run. The dialog shows a refusal when the user confirms. */
function Effects(request: { readonly Name: string; readonly Node: string }): VNode | null {
  const { data: plan } = useLoaded('', (client) => postMove(client, { ...request, DryRun: true }));
  if (plan === undefined) return null;
  const tied = plan.Volumes.filter((name) => name !== request.Name);
  return (
    <>
      {tied.length > 0 && (
        <p class="notice busy">The same services use {tied.join(', ')}, so that moves too.</p>
      )}
      {plan.Replaces.length > 0 && (
        <p class="notice busy">
          The outdated copy of {plan.Replaces.join(', ')} on {plan.To} is brought up to date.
        </p>
      )}
    </>
  );
}

/** The progress of a move, a restore, or a backup that stops the tasks. */
export function OperationCard({ volume }: { readonly volume: ClusterVolume }): VNode | null {
  const { client, stacks } = useSession();
  const { Name, Home, Operation, Copies } = volume;
  if (Operation === undefined) return null;
  const activities = Copies.flatMap(({ Activity }) => Activity ?? []);
  const activity = activities.find(({ DoneBytes }) => DoneBytes > 0) ?? activities[0];
  const { Text = '', DoneBytes = 0, TotalBytes = 0 } = activity ?? {};
  const cancel = async (): Promise<void> => {
    await postMove(client, { Name, Cancel: true });
  };
  const aside = stacks === undefined && Operation.Kind === 'move' && (
    <Action verb="Stop moving" subject={Name} run={cancel}>
      <p>The home stays on {Home?.Node}, and no data is lost.</p>
      {Operation.Automatic && (
        <p>A drain or a constraint caused this move, so it may begin again.</p>
      )}
    </Action>
  );
  return (
    <Card title={`${capitalize(operationName(Operation))} in progress`} aside={aside}>
      <div class="rollout">
        <span>
          <strong>
            {Operation.To && `To ${Operation.To}. `}
            {Operation.State === 'stopping' ? 'The tasks are stopped.' : 'The tasks still run.'}
          </strong>{' '}
          {capitalize(Text)}
        </span>
        <span class="muted">
          {DoneBytes > 0 &&
            `${bytes(DoneBytes)}${TotalBytes > 0 ? ` of ${bytes(TotalBytes)}` : ''} · `}
          began <TimeAgo time={Operation.StartedAt} />
        </span>
        <Bar value={DoneBytes} total={TotalBytes} tone="busy" />
      </div>
    </Card>
  );
}
