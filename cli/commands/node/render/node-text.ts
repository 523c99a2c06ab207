import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { capitalize } from '../../../../common/pure/text/phrases.ts';
import { formatRfc3339, parseRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import type { Node, Plugin } from '../../../../proto/http/docker-objects.ts';
import type { Amounts, Labels } from '../../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../../proto/http/sparse.ts';
import { printable } from '../../../render/text.ts';

type Row = readonly [name: string, value: string];

/** The column at which values start in `node inspect --pretty`. */
const valueColumn = 24;

/** Renders one node for `node inspect --pretty`. */
export function renderNode(node: Sparse<Node>): string {
  return sections(node)
    .flatMap(({ title, rows }) => (rows.length === 0 ? [] : [title, ...rows.map(rowText)]))
    .filter((line) => line !== '')
    .map((line) => `${printable(line)}\n`)
    .join('');
}

interface Section {
  /** The section's heading; empty for top-level rows. */
  readonly title: string;
  readonly rows: readonly Row[];
}

function sections(node: Sparse<Node>): readonly Section[] {
  const spec = node?.Spec;
  const description = node?.Description;
  return [
    { title: '', rows: identityRows(node) },
    { title: 'Labels:', rows: labelRows(spec?.Labels) },
    { title: 'Status:', rows: statusRows(node) },
    { title: 'Manager Status:', rows: managerRows(node?.ManagerStatus) },
    {
      title: 'Platform:',
      rows: [
        [' Operating System:', description?.Platform?.OS ?? ''],
        [' Architecture:', description?.Platform?.Architecture ?? ''],
      ],
    },
    { title: 'Resources:', rows: resourceRows(description?.Resources) },
    { title: 'Plugins:', rows: pluginRows(description?.Engine?.Plugins ?? []) },
    { title: '', rows: [['Engine Version:', description?.Engine?.EngineVersion ?? '']] },
    { title: 'Engine Labels:', rows: labelRows(description?.Engine?.Labels) },
  ];
}

function rowText([name, value]: Row): string {
  return value === '' ? name : `${name.padEnd(valueColumn - 1)} ${value}`;
}

function identityRows(node: Sparse<Node>): readonly Row[] {
  const joinedMs = parseRfc3339(node?.CreatedAt ?? '') ?? 0;
  return [
    ['ID:', node?.ID ?? ''],
    ['Name:', node?.Spec?.Name ?? ''] as const,
    ['Hostname:', node?.Description?.Hostname ?? ''] as const,
    ['Joined at:', joinedMs <= 0 ? '' : formatRfc3339(joinedMs)] as const,
  ].filter((row): row is [string, string] => row[1] !== '');
}

function labelRows(labels: Sparse<Labels>): readonly Row[] {
  return Object.entries(labels ?? {})
    .map(([key, value]) => ` - ${key}${value === '' ? '' : `=${String(value)}`}`)
    .toSorted()
    .map((line) => [line, ''] as const);
}

function statusRows(node: Sparse<Node>): readonly Row[] {
  const rows: readonly Row[] = [
    [' State:', capitalize(node?.Status?.State ?? '')],
    [' Message:', node?.Status?.Message ?? ''],
    [' Availability:', capitalize(node?.Spec?.Availability ?? '')],
    [' Address:', node?.Status?.Addr ?? ''],
  ];
  return rows.filter(([, value]) => value !== '');
}

function managerRows(manager: Sparse<Node['ManagerStatus']>): readonly Row[] {
  if (!manager) return [];
  return [
    [' Address:', manager.Addr ?? ''],
    [' Raft Status:', capitalize(manager.Reachability ?? '')],
    [' Leader:', manager.Leader === true ? 'Yes' : 'No'],
  ];
}

function resourceRows(resources: Sparse<Amounts>): readonly Row[] {
  return [
    [' CPUs:', String((resources?.NanoCPUs ?? 0) / 1e9)],
    [' Memory:', humanBytes(resources?.MemoryBytes ?? 0)],
  ];
}

/** One row of plugin names for each plugin type. */
function pluginRows(plugins: readonly Sparse<Plugin>[]): readonly Row[] {
  const kinds = Map.groupBy(plugins, (plugin) => plugin?.Type ?? '');
  return [...kinds]
    .toSorted(([left], [right]) => (left < right ? -1 : 1))
    .map(([kind, members]): Row => {
      const names = members.map((plugin) => plugin?.Name ?? '');
      return [` ${kind}:`, names.join(', ')];
    });
}
