import type { NodeSummary } from '../../proto/http/cluster-summary.ts';
import type { HostUse } from '../../proto/http/history.ts';
import type { MissingNode } from '../../proto/http/usage.ts';
import { bytes, number, sum } from './format.ts';

export const resources = ['CPU', 'Memory', 'Disk'] as const;

/** What the hosts use now. It is empty until the first response. */
export interface Hosts {
  readonly useById: ReadonlyMap<string, HostUse>;
  readonly missing: readonly MissingNode[];
  readonly error: string | undefined;
}

/** The figures of one resource. One that is unknown, or that the resource does not have, is undefined. */
export interface Amounts {
  readonly used: number | undefined;
  readonly reserved: number | undefined;
  readonly total: number | undefined;
  readonly format: (value: number) => string;
}

/** Sums a resource over `nodes`. Its use leaves out the nodes that did not report. */
export function amountsOf(
  resource: (typeof resources)[number],
  nodes: readonly NodeSummary[],
  { useById }: Hosts,
): Amounts {
  const measured = (field: Exclude<keyof HostUse, 'ID'>, unit = 1): number | undefined => {
    const values = nodes.flatMap(({ ID }) => useById.get(ID)?.[field] ?? []);
    return values.length === 0 ? undefined : sum(values, (value) => value / unit);
  };
  if (resource === 'Disk') {
    const used = measured('DiskUsedBytes');
    const total = measured('DiskBytes');
    return { used, reserved: undefined, total, format: bytes };
  }
  const [field, unit] =
    resource === 'CPU' ? (['NanoCPUs', 1e9] as const) : (['MemoryBytes', 1] as const);
  return {
    used: resource === 'CPU' ? measured('CPUPercent', 100) : measured('MemoryBytes'),
    reserved: sum(nodes, (node) => node.Reserved[field]) / unit,
    total: sum(nodes, (node) => node.Capacity[field]) / unit,
    format: resource === 'CPU' ? number : bytes,
  };
}
