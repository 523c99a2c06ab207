import type { VNode } from 'preact';

import type { NodeSummary } from '../../proto/http/cluster-summary.ts';
import { roleOf, runningOn } from '../model/cluster.ts';
import { number } from '../model/format.ts';
import { nodeHealth } from '../model/health.ts';
import { amountsOf, type Hosts, resources } from '../model/host-use.ts';
import { hrefOf } from '../model/route.ts';
import { Badge } from './badge.tsx';
import { UseMeter } from './meter.tsx';
import { useFirst } from './use-first.tsx';

export function NodeTable({
  nodes,
  hosts,
  rows,
}: {
  readonly nodes: readonly NodeSummary[];
  readonly hosts: Hosts;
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
            {resources.map((name) => (
              <th key={name} class="wide">
                {name}
              </th>
            ))}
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
              {resources.map((name) => (
                <td key={name} class="wide use">
                  <UseMeter amounts={amountsOf(name, [node], hosts)} />
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {more}
    </>
  );
}
