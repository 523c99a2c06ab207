import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import type { ClusterUsage } from '../../proto/http/usage.ts';
import { useRoute } from '../api/use-live.ts';
import { bytes, count, number, sum } from '../model/format.ts';
import { type UsagePoint, withPoint } from '../model/usage-history.ts';
import { Card, Empty } from './card.tsx';
import { Chart, type Quantity } from './chart.tsx';

const pollMs = 2000;
const missingShown = 3;

const cpu: Quantity = { name: 'CPU', format: (value) => `${number(value)}%`, topMin: 1 };
const memory: Quantity = {
  name: 'Memory',
  format: bytes,
  topMin: 2 ** 20,
  steps: Array.from({ length: 50 }, (_, power) => 2 ** power),
};

interface UsageCardProps {
  readonly of: 'service' | 'node';
  readonly id: string;
}

/** Charts the CPU and memory of a service's or a node's tasks since the page was opened. Give it the id as its `key`. */
export function UsageCard({ of, id }: UsageCardProps): VNode {
  const query = { filters: JSON.stringify({ [of]: [id] }) };
  const { data: usage, error } = useRoute('GET /shoal/usage', { query }, id, pollMs);
  const [history, setHistory] = useState<readonly UsagePoint[]>([]);
  useEffect(() => {
    if (usage !== undefined) setHistory((old) => withPoint(old, pointOf(usage)));
  }, [usage]);
  const timesMs = history.map((point) => point.atMs);
  const notices = error === undefined ? noticesOf(usage) : [error];
  return (
    <Card title="CPU and memory" aside={<span class="muted">100% is one core</span>}>
      {notices.map((text) => (
        <p key={text} class="notice warn">
          {text}
        </p>
      ))}
      {history.length === 0 ? (
        <Empty>Measuring…</Empty>
      ) : (
        <div class="charts">
          <Chart quantity={cpu} timesMs={timesMs} values={history.map((each) => each.cpuPercent)} />
          <Chart
            quantity={memory}
            timesMs={timesMs}
            values={history.map((each) => each.memoryBytes)}
          />
        </div>
      )}
    </Card>
  );
}

/** The point is a gap, not zero, if tasks may run but none was measured. */
function pointOf({ Nodes, Missing }: ClusterUsage): UsagePoint {
  const atMs = Date.now();
  const isIncomplete = Missing.length > 0 || Nodes.some((node) => node.Unmeasured > 0);
  if (isIncomplete && Nodes.every((node) => node.Unmeasured === node.Tasks))
    return { atMs, cpuPercent: null, memoryBytes: null };
  return {
    atMs,
    cpuPercent: sum(Nodes, (node) => node.CPUPercent),
    memoryBytes: sum(Nodes, (node) => node.MemoryBytes),
  };
}

function noticesOf(usage: ClusterUsage | undefined): readonly string[] {
  const { Nodes = [], Missing = [] } = usage ?? {};
  const notices = Missing.slice(0, missingShown).map(
    ({ Hostname, Reason }) => `Node ${Hostname} is missing: ${Reason}`,
  );
  if (Missing.length > missingShown)
    notices.push(`${count(Missing.length - missingShown, 'more node')} missing: see shoal top`);
  const unmeasured = sum(Nodes, (node) => node.Unmeasured);
  if (unmeasured > 0) notices.push(`The figures leave out ${count(unmeasured, 'task')}`);
  return notices;
}
