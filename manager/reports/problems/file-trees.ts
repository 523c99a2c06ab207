import { cleanTarget, filesAnswer } from '../../../common/pure/stacks/tree-mounts.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { hashesOf, holdersOfTree } from '../../volumes/rules/file-trees.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { recreateAdvice } from '../../stacks/plan/rules/dormant-advice.ts';
import { copyMounts, fileConflictOf } from '../../stacks/files/rules/file-conflicts.ts';
import { serviceSubject, type Finding, type ProblemSources } from './finding.ts';
import { containerDatabases, walRemedy } from '../../volumes/rules/databases/seen-databases.ts';

const missing = {
  kind: 'files-missing',
  remedy: 'run "shoal deploy" again to upload them',
} as const;

/** Files that no reachable manager has, and writable copies that a deploy could not update. */
export function treeFindings(sources: ProblemSources): readonly Finding[] {
  const { view, nodeId, isReachable } = sources;
  const trees = view.rows(Table.fileTrees);
  if (trees.length === 0) return [];
  const lost = trees.filter(
    (row) => !holdersOfTree(view, row).some((node) => node.id === nodeId || isReachable(node)),
  );
  const ofSeeds = lost
    .flatMap(({ spec }) => spec.seeds)
    .map(({ volume }): Finding => {
      const cause = `no reachable manager has the files that volume ${volume} is to start with`;
      return { ...missing, subject: { Type: 'volume', ID: volume, Name: volume }, cause };
    });
  const hashes = new Set(lost.map(({ id }) => id));
  const ofServices = view
    .rows(Table.services)
    .filter(({ current }) => hashesOf(current.spec).length > 0)
    .flatMap((service) => [...missingOf(service, hashes), ...conflictsOf(sources, service)]);
  const holders = lost.map((row) => holdersOfTree(view, row).map(({ id }) => id));
  const nodeIds = holders.every((ids) => ids.length > 0) ? holders.flat() : [];
  return [...ofSeeds, ...ofServices].map((one) => ({ ...one, nodeIds }));
}

function missingOf(service: ServiceRow, lost: ReadonlySet<string>): readonly Finding[] {
  const { name, task } = service.current.spec;
  const targets = task?.container?.trees.filter(({ hash }) => lost.has(hash)) ?? [];
  if (targets.length === 0) return [];
  const cause = `no reachable manager has the files that ${name} mounts at ${targets.map(({ target }) => target).join(', ')}`;
  return [{ ...missing, subject: serviceSubject(service), cause }];
}

function conflictsOf({ view }: ProblemSources, service: ServiceRow): readonly Finding[] {
  const cause = fileConflictOf(view, service);
  if (cause === undefined) return [];
  // A database that stays a shipped file would conflict again at the next edit.
  const file = containerDatabases(view, service).find(({ path }) => cause.includes(path));
  const flags = copyMounts(service.current.spec)
    .filter(({ target }) => cause.includes(` ${cleanTarget(target)}`))
    .map(({ source }) => ` --accept ${filesAnswer(source)}`);
  const remedy = file?.mount
    ? `${walRemedy(file)}; make your edit in that copy before you deploy`
    : `to apply the project's version and keep the container's beside it, ${recreateAdvice(service.current.spec, flags.join(''))}`;
  return [{ kind: 'files-conflict', subject: serviceSubject(service), cause, remedy }];
}
