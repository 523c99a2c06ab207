import type { VNode } from 'preact';

import type { NodeSummary } from '../../proto/http/cluster-summary.ts';
import { roleOf, runningOn } from '../model/cluster.ts';
import { number } from '../model/format.ts';
import { nodeHealth } from '../model/health.ts';
import { hrefOf } from '../model/route.ts';
import { Badge } from './badge.tsx';
import { Reserved } from './meter.tsx';
import { useFirst } from './use-first.tsx';

export function NodeTable({
  nodes,
  rows,
}: {
  readonly nodes: readonly NodeSummary[];
  readonly rows: number;
}): VNode {
  const [shown, more] = useFirst(nodes, rows);
  return (
    <>
      <table>
        <thead>
          <tr>
            <th>Node</th>
            <th>State</th>
            <th>Tasks</th>
            <th class="wide">CPU reserved</th>
            <th class="wide">Memory reserved</th>
          </tr>
        </thead>
        <tbody>
          {shown.map((node) => (
            <tr key={node.ID}>
              <td>
                <a href={hrefOf('nodes', node.ID)}>{node.Hostname}</a>
                <div class="detail">
                  {roleOf(node)} · {node.Address}
                </div>
              </td>
              <td>
                <Badge health={nodeHealth(node)} />
              </td>
              <td>{number(runningOn(node))}</td>
              <td class="wide">
                <Reserved node={node} resource="NanoCPUs" />
              </td>
              <td class="wide">
                <Reserved node={node} resource="MemoryBytes" />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {more}
    </>
  );
}
