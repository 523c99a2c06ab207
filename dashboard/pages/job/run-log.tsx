import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';

import { capitalize } from '../../../common/pure/text/phrases.ts';
import type { Task } from '../../../proto/http/docker-objects.ts';
import type { JobRunInfo } from '../../../proto/http/jobs.ts';
import { chunksOf, type Client } from '../../api/client.ts';
import { useLoaded } from '../../api/use-loaded.ts';
import { Card, Empty } from '../../components/card.tsx';
import { LogBox, LogRow } from '../../components/log-box.tsx';
import { taskName } from '../../components/tasks-card.tsx';
import type { Cluster } from '../../model/cluster.ts';
import { number } from '../../model/format.ts';
import { type LogLine, LogParser } from '../../model/log-parser.ts';

interface RunLogProps {
  readonly cluster: Cluster;
  readonly run: JobRunInfo;
  /** The run's tasks, newest first. */
  readonly tasks: readonly Task[];
}

const linesMax = 1000;
const pollMs = 2000;

/** The log of one task of a run. It begins with the newest task, or for a failed run with the newest that has an error. */
export function RunLogCard({ cluster, run, tasks }: RunLogProps): VNode {
  const chosen = useSignal('');
  const failed = run.State === 'failed' ? tasks.find(({ Status }) => Status.Err) : undefined;
  const task = tasks.find(({ ID }) => ID === chosen.value) ?? failed ?? tasks[0];
  const aside = tasks.length > 1 && (
    <select
      aria-label="Task"
      value={task?.ID}
      onChange={(event) => (chosen.value = event.currentTarget.value)}
    >
      {tasks.map((each) => (
        <option key={each.ID} value={each.ID}>
          {`${taskName(each, cluster)}, ${each.Status.State} (${each.ID.slice(0, 6)})`}
        </option>
      ))}
    </select>
  );
  return (
    <Card title="Log of the selected run" aside={aside}>
      {task ? (
        <TaskLog key={task.ID} task={task} />
      ) : (
        <Empty>
          {run.State === 'active'
            ? 'No task has started yet.'
            : 'The run has no task, and so no log.'}
        </Empty>
      )}
    </Card>
  );
}

function TaskLog({ task }: { readonly task: Task }): VNode {
  const { State } = task.Status;
  const { data: lines, error } = useLoaded(
    State,
    (client, signal) => readLog(client, task, signal),
    State === 'running' ? pollMs : undefined,
  );
  return (
    <LogBox>
      {lines?.length === linesMax && <p>These are the last {number(linesMax)} lines.</p>}
      {lines?.map((line, index) => (
        <LogRow key={index} line={line} />
      ))}
      {error !== undefined && <p>{capitalize(error)}</p>}
      {error === undefined && !lines?.length && <p>{lines ? 'No lines.' : 'Loading…'}</p>}
    </LogBox>
  );
}

async function readLog(
  client: Client,
  { ID, Spec }: Task,
  signal: AbortSignal,
): Promise<readonly LogLine[]> {
  const path = `/tasks/${ID}/logs?stdout=1&stderr=1&timestamps=1&details=1&tail=${linesMax}`;
  const parser = new LogParser(Spec.ContainerSpec?.TTY !== true);
  const lines: LogLine[] = [];
  for await (const chunk of chunksOf(await client.stream(path, signal)))
    lines.push(...parser.push(chunk));
  return lines.slice(-linesMax);
}
