import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import type { ClusterUsage, NodeUsage, ServiceUsage } from '../../../../proto/http/usage.ts';
import { clip } from '../../service/render/progress-screen.ts';
import { renderTable } from '../../../render/table.ts';
import { compareNatural, printable } from '../../../render/text.ts';

export type UsageOrder = 'cpu' | 'memory' | 'name';
type Row = ServiceUsage | NodeUsage;

/** The most warnings that a terminal shows above the tables. */
const warningLinesMax = 4;

/** The two tables of `top`. */
export function renderUsage(usage: ClusterUsage, order: UsageOrder): string {
  return `${serviceTable(usage, order)}\n${nodeTable(usage, order)}`;
}

/** A line for each node whose tasks the figures leave out. */
export function usageWarnings(usage: ClusterUsage): readonly string[] {
  const missing = usage.Missing.map((node) => `node ${node.Hostname} is missing: ${node.Reason}`);
  const partial = usage.Nodes.filter((node) => node.Unmeasured > 0).map(
    (node) => `node ${node.Hostname} has not measured ${node.Unmeasured} of ${node.Tasks} tasks`,
  );
  return [...missing, ...partial].map((text) => `WARNING: ${printable(text)}`);
}

/** The warnings and both tables, cut to fit a terminal. Each table gets at least half of the room if it needs it. */
export function usageScreen(
  usage: ClusterUsage,
  order: UsageOrder,
  { columns, rows }: { readonly columns: number; readonly rows: number },
): readonly string[] {
  const warnings = firstLines(usageWarnings(usage), warningLinesMax);
  const services = serviceTable(usage, order).trimEnd().split('\n');
  const nodes = nodeTable(usage, order).trimEnd().split('\n');
  // One row separates the tables, and one holds the cursor.
  const room = rows - warnings.length - 2;
  const shownNodes = firstLines(nodes, Math.max(Math.floor(room / 2), room - services.length));
  const shownServices = firstLines(services, room - shownNodes.length);
  return [...warnings, ...shownServices, '', ...shownNodes].map((line) => clip(line, columns));
}

function firstLines(lines: readonly string[], count: number): readonly string[] {
  if (lines.length <= count) return lines;
  const shown = lines.slice(0, Math.max(1, count - 1));
  return [...shown, `... and ${String(lines.length - shown.length)} more`];
}

function serviceTable(usage: ClusterUsage, order: UsageOrder): string {
  const rows = sorted(usage.Services, order).map((service) => [
    ...firstCells(service),
    humanBytes(service.MemoryBytes),
  ]);
  return renderTable(['SERVICE', 'TASKS', 'CPU %', 'MEMORY'], rows);
}

function nodeTable(usage: ClusterUsage, order: UsageOrder): string {
  const rows = sorted(usage.Nodes, order).map((node) => {
    const used = node.MemoryBytes;
    const total = node.Capacity.MemoryBytes;
    return [
      ...firstCells(node),
      String(node.Capacity.CPUs),
      `${humanBytes(used)} / ${humanBytes(total)}`,
      percent(total === 0 ? 0 : (used / total) * 100),
    ];
  });
  return renderTable(['NODE', 'TASKS', 'CPU %', 'CPUS', 'MEMORY / TOTAL', 'MEM %'], rows);
}

function firstCells(row: Row): readonly string[] {
  return [nameOf(row), String(row.Tasks), percent(row.CPUPercent)];
}

function sorted<Each extends Row>(rows: readonly Each[], order: UsageOrder): readonly Each[] {
  const weight = (row: Row): number =>
    order === 'name' ? 0 : row[order === 'cpu' ? 'CPUPercent' : 'MemoryBytes'];
  return rows.toSorted(
    (left, right) => weight(right) - weight(left) || compareNatural(nameOf(left), nameOf(right)),
  );
}

function nameOf(row: Row): string {
  return 'Name' in row ? row.Name : row.Hostname;
}

function percent(value: number): string {
  return `${value.toFixed(2)}%`;
}
