import type { Task } from '../../proto/http/docker-objects.ts';
import { useSession } from '../api/session.ts';
import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import type { Live } from '../api/use-live.ts';
import type { Cluster } from '../model/cluster.ts';
import { compareNames, shortImage } from '../model/format.ts';
import { taskHealth } from '../model/health.ts';
import { hrefOf } from '../model/route.ts';
import { TerminalDialog, type TerminalTarget } from '../terminal/terminal-dialog.tsx';
import { Badge } from './badge.tsx';
import { Card, Empty } from './card.tsx';
import { TimeAgo } from './time-ago.tsx';
import { useFirst } from './use-first.tsx';

interface TasksCardProps {
  readonly cluster: Cluster;
  readonly tasks: Live<readonly Task[]>;
  /** The page that the card is on. */
  readonly of: 'service' | 'node';
}

/** `web.1` for a replica, `web.HOSTNAME` for a task of a global service. */
export function taskName({ ServiceID = '', NodeID = '', Slot }: Task, cluster: Cluster): string {
  const service = cluster.serviceById.get(ServiceID)?.Name ?? ServiceID;
  return `${service}.${Slot ?? cluster.nodeById.get(NodeID)?.Hostname ?? 0}`;
}

/** Lists the tasks that should run or still do, and on request the earlier ones. */
export function TasksCard({ cluster, tasks, of }: TasksCardProps): VNode {
  const showsHistory = useSignal(false);
  const shell = useSignal<TerminalTarget | undefined>(undefined);
  const mayExec = useSession().role === 'admin';
  const isWanted = (task: Task): boolean => ['running', 'ready'].includes(task.DesiredState);
  const all = (tasks.data ?? [])
    .map((task) => ({ task, name: taskName(task, cluster) }))
    .sort(
      (left, right) =>
        compareNames(left.name, right.name) ||
        Number(isWanted(right.task)) - Number(isWanted(left.task)) ||
        Date.parse(right.task.CreatedAt) - Date.parse(left.task.CreatedAt),
    );
  // A slot without a wanted task shows its newest one, even if that has ended.
  const current = all.filter(
    ({ task, name }, index) =>
      isWanted(task) ||
      task.Status.State === 'running' ||
      (of === 'service' && all[index - 1]?.name !== name),
  );
  const [rows, more] = useFirst(showsHistory.value ? all : current, 20);
  const toggle = (
    <label class="toggle">
      <input
        type="checkbox"
        onChange={(event) => (showsHistory.value = event.currentTarget.checked)}
      />
      Show history
    </label>
  );
  return (
    <Card title="Tasks" aside={toggle}>
      {rows.length === 0 ? (
        <Empty>{tasks.error ?? (tasks.data === undefined ? 'Loading…' : 'No tasks.')}</Empty>
      ) : (
        <table class="tasks">
          <thead>
            <tr>
              <th>Task</th>
              <th>State</th>
              {of === 'service' && <th>Node</th>}
              <th class="wide">Image</th>
              <th class="wide">Changed</th>
              {mayExec && (
                <th>
                  <span class="unseen">Actions</span>
                </th>
              )}
            </tr>
          </thead>
          {rows.map(({ task, name }) => (
            <TaskRow
              key={task.ID}
              task={task}
              name={name}
              cluster={cluster}
              of={of}
              onShell={mayExec ? () => (shell.value = { taskId: task.ID, name }) : undefined}
            />
          ))}
        </table>
      )}
      {more}
      {shell.value && (
        <TerminalDialog target={shell.value} onClose={() => (shell.value = undefined)} />
      )}
    </Card>
  );
}

interface TaskRowProps extends Omit<TasksCardProps, 'tasks'> {
  readonly task: Task;
  readonly name: string;
  /** Undefined if the role may not open a shell. */
  readonly onShell: (() => void) | undefined;
}

function TaskRow({ task, name, cluster, of, onShell }: TaskRowProps): VNode {
  const node = cluster.nodeById.get(task.NodeID ?? '');
  const { State, Err, Output, Timestamp, Restarts } = task.Status;
  // A node that is down cannot report that its tasks have ended.
  const isLost = node?.State === 'down' && State === 'running';
  const exit = Restarts?.LastExitCode === undefined ? '' : `, last exit ${Restarts.LastExitCode}`;
  const restarts = Restarts?.Count && `Restarts: ${Restarts.Count}${exit}`;
  const notes = [Err, Output, restarts].filter(Boolean).join('\n');
  return (
    <tbody>
      <tr>
        <td class="name">
          {of === 'node' ? (
            <a href={hrefOf('services', task.ServiceID)}>{name}</a>
          ) : (
            <span title={task.ID}>{name}</span>
          )}
        </td>
        <td>
          <Badge health={isLost ? { tone: 'warn', label: 'Node down' } : taskHealth(State)} />
        </td>
        {of === 'service' && (
          <td>{node ? <a href={hrefOf('nodes', node.ID)}>{node.Hostname}</a> : '–'}</td>
        )}
        <td class="wide mono muted">{shortImage(task.Spec.ContainerSpec?.Image)}</td>
        <td class="wide muted">
          <TimeAgo time={Timestamp} />
        </td>
        {onShell && (
          <td class="task-shell">
            {State === 'running' && !isLost && (
              <button type="button" aria-label={`Shell in ${name}`} onClick={onShell}>
                Shell
              </button>
            )}
          </td>
        )}
      </tr>
      {notes && (
        <tr class="notes">
          <td colSpan={6}>{notes}</td>
        </tr>
      )}
    </tbody>
  );
}
