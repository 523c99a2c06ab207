import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { asId } from '../../../common/pure/ids.ts';
import { NodeState, type MemoryPressure } from '../../../proto/gen/objects.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeSubject, type Finding, type ProblemSources } from './finding.ts';

/** A service with less than this share of the node's memory does not explain a shortage. */
const suspectShare = 0.1;
const outsideRemedy =
  'Shoal kills only its own tasks: see "ps aux --sort=-rss" and "df -t tmpfs" on the node, then restart or limit that program, or add memory';

/** Nodes that are short of memory, or were when they went down. */
export function memoryFindings({ view }: ProblemSources): readonly Finding[] {
  return view.nodes().flatMap((node) => {
    const pressure = node.status.description?.memoryPressure;
    return pressure === undefined ? [] : [findingOf(view, node, pressure)];
  });
}

function findingOf(view: StoreView, node: NodeRow, pressure: MemoryPressure): Finding {
  const { killed, killedServiceId, largestServiceId, largestBytes } = pressure;
  const totalBytes = node.status.description?.memoryBytes ?? 0;
  const victim = view.service(asId<'service'>(killedServiceId));
  const isLarge = largestBytes >= totalBytes * suspectShare;
  const largest = isLarge ? view.service(asId<'service'>(largestServiceId)) : undefined;
  const isUp = node.status.state === NodeState.nodeReady;
  const what = killed
    ? `ran out of memory ${isUp ? 'in the last 5 minutes' : 'before its last report'}, which killed ${victim ? `a task of service ${victim.current.spec.name}` : 'a process'}`
    : `${isUp ? 'is short of memory' : 'was short of memory at its last report'}`;
  const use = largest
    ? `; service ${largest.current.spec.name} used the most, ${humanBytes(largestBytes)} of ${humanBytes(totalBytes)}`
    : '';
  return {
    kind: 'memory-pressure',
    subject: nodeSubject(node),
    cause: `node ${nodeName(node)} ${what}${pressure.outsideTasks ? outsideUse(pressure) : use}`,
    remedy: pressure.outsideTasks
      ? outsideRemedy
      : remedyOf(
          [victim, largest].find((one) => one && !hasLimit(one)),
          totalBytes,
        ),
  };
}

function outsideUse({ outsideProcess }: MemoryPressure): string {
  if (outsideProcess === '') return '; something other than its tasks took the memory';
  return `; the process ${outsideProcess.slice(0, 80)}, which belongs to no task, took the memory`;
}

function hasLimit({ current }: ServiceRow): boolean {
  return (current.spec.task?.limits?.memoryBytes ?? 0) > 0;
}

function remedyOf(unlimited: ServiceRow | undefined, totalBytes: number): string {
  if (unlimited === undefined)
    return 'if it lasts, see what uses the memory with "shoal top", and with "ps aux --sort=-rss" on the node; then set or lower memory limits, or add memory';
  const { name } = unlimited.current.spec;
  return `give ${name} a memory limit, such as half of the node's, with "mem_limit" in its Compose file or "shoal service update --limit-memory ${Math.floor(totalBytes / 2 / 2 ** 20)}M ${name}", or add memory to the node`;
}
