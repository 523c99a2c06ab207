import { type Json, listAt, numberAt, textAt } from './json-fields.ts';
import { clip } from './progress-screen.ts';
import { humanBytes } from './quantities.ts';
import { renderTable } from './table.ts';
import { compareNatural, printable } from './text.ts';

export type UsageOrder = 'cpu' | 'memory' | 'name';

/** The most warnings that a terminal shows above the tables. */
const warningLinesMax = 4;

/** The two tables of `top`. */
export function renderUsage(usage: Json, order: UsageOrder): string {
  return `${serviceTable(usage, order)}\n${nodeTable(usage, order)}`;
}

/** A line for each node whose tasks the figures leave out. */
export function usageWarnings(usage: Json): readonly string[] {
  const missing = listAt(usage, 'Missing').map(
    (node) => `node ${nameOf(node)} is missing: ${textAt(node, 'Reason')}`,
  );
  const partial = listAt(usage, 'Nodes')
    .filter((node) => figure(node, 'Unmeasured') > 0)
    .map((node) => {
      const share = `${String(figure(node, 'Unmeasured'))} of ${String(figure(node, 'Tasks'))}`;
      return `node ${nameOf(node)} has not measured ${share} tasks`;
    });
  return [...missing, ...partial].map((text) => `WARNING: ${printable(text)}`);
}

/** The warnings and both tables, cut to fit a terminal. Each table gets at least half of the room if it needs it. */
export function usageScreen(
  usage: Json,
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

function serviceTable(usage: Json, order: UsageOrder): string {
  const rows = sorted(listAt(usage, 'Services'), order).map((service) => [
    ...firstCells(service),
    humanBytes(figure(service, 'MemoryBytes')),
  ]);
  return renderTable(['SERVICE', 'TASKS', 'CPU %', 'MEMORY'], rows);
}

function nodeTable(usage: Json, order: UsageOrder): string {
  const rows = sorted(listAt(usage, 'Nodes'), order).map((node) => {
    const [used, total] = [figure(node, 'MemoryBytes'), figure(node, 'Capacity', 'MemoryBytes')];
    return [
      ...firstCells(node),
      String(figure(node, 'Capacity', 'CPUs')),
      `${humanBytes(used)} / ${humanBytes(total)}`,
      percent(total === 0 ? 0 : (used / total) * 100),
    ];
  });
  return renderTable(['NODE', 'TASKS', 'CPU %', 'CPUS', 'MEMORY / TOTAL', 'MEM %'], rows);
}

function firstCells(row: Json): readonly string[] {
  return [nameOf(row), String(figure(row, 'Tasks')), percent(figure(row, 'CPUPercent'))];
}

function sorted(rows: readonly Json[], order: UsageOrder): readonly Json[] {
  const weight = (row: Json): number =>
    order === 'name' ? 0 : figure(row, order === 'cpu' ? 'CPUPercent' : 'MemoryBytes');
  return rows.toSorted(
    (left, right) => weight(right) - weight(left) || compareNatural(nameOf(left), nameOf(right)),
  );
}

function nameOf(row: Json): string {
  return textAt(row, 'Name') || textAt(row, 'Hostname');
}

function figure(row: Json, ...path: readonly string[]): number {
  return numberAt(row, ...path) ?? 0;
}

function percent(value: number): string {
  return `${value.toFixed(2)}%`;
}
