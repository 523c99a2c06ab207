import { Table } from '../../../proto/gen/objects.ts';
import { borrowedNames } from '../../releases/borrowed-names.ts';
import { reservedNames } from '../../releases/reserved-names.ts';
import { shortName, stackOf } from '../../specs/stack.ts';
import type { RiskFinding, RiskSources } from './finding.ts';

/** Stacks that reach another stack's service under the name of one of their own. */
export function borrowedNameRisks({ view }: RiskSources): readonly RiskFinding[] {
  const byStack = Map.groupBy(view.services(), ({ current }) => stackOf(current.spec));
  return view.rows(Table.stacks).flatMap((row) => {
    const services = byStack.get(row.id) ?? [];
    const callers = services.map(({ current }) => current.spec);
    const own = new Set([
      ...callers.map((spec) => shortName(row.id, spec)),
      ...reservedNames(view, row).map(({ name }) => name),
    ]);
    const missing = row.memory.updates?.services.filter((name) => !own.has(name)) ?? [];
    return borrowedNames(view, { stack: row.id, missing, callers }).map(({ name, ...text }) => ({
      kind: 'name-borrowed',
      subject: { Type: 'service', ID: '', Name: `${row.id}_${name}` },
      instance: String(row.createdAtMs),
      ...text,
    }));
  });
}
