import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';

import type { Service, Task } from '../../../proto/http/docker-objects.ts';
import { useLogs } from '../../api/use-logs.ts';
import { Badge } from '../../components/badge.tsx';
import { Card } from '../../components/card.tsx';
import { LogBox, LogRow } from '../../components/log-box.tsx';
import { matches, SearchBox } from '../../components/search-box.tsx';
import { taskName } from '../../components/tasks-card.tsx';
import type { Cluster } from '../../model/cluster.ts';

interface LogsProps {
  readonly cluster: Cluster;
  readonly service: Service;
  readonly replicas: number;
  readonly tasks: readonly Task[];
}

const pastLines = 300;

/** Follows the service's logs. */
export function LogsCard({ cluster, service, replicas, tasks }: LogsProps): VNode {
  const [tail] = useState(Math.ceil(pastLines / Math.max(1, replicas)));
  const hasTty = service.Spec.TaskTemplate.ContainerSpec?.TTY === true;
  const { lines, problem } = useLogs(service.ID, hasTty, tail);
  const search = useSignal('');
  const names = new Map(tasks.map((task) => [task.ID, taskName(task, cluster)]));
  const nameOf = (taskId: string): string => names.get(taskId) ?? taskId.slice(0, 8);
  const shown = lines.filter(({ text, taskId }) => matches(search.value, text, nameOf(taskId)));
  const aside = (
    <>
      {problem !== undefined && <Badge health={{ tone: 'warn', label: 'Reconnecting' }} />}
      <SearchBox label="Filter lines" text={search} />
    </>
  );
  return (
    <Card title="Logs" aside={aside}>
      <LogBox>
        {shown.map((line) => (
          <LogRow key={line.key} line={line} task={nameOf(line.taskId)} />
        ))}
        {shown.length === 0 && (
          <p>{problem ?? (lines.length === 0 ? 'No lines yet.' : 'No line matches.')}</p>
        )}
      </LogBox>
    </Card>
  );
}
