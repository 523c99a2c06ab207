import type { RequestContext } from '../../../common/ports/api-call.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { CopyState, Table } from '../../../proto/gen/objects.ts';
import { replacedBytes, type CopyRemoval, type ListedCopy } from '../../../proto/http/volumes.ts';
import { refuserOf } from '../../operations/ruling.ts';
import { putHome, readVolume } from '../rules/changes.ts';
import { copiesOf, standingOf } from '../rules/copies.ts';
import { volumeRow } from '../rules/users.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { submitAnyway, type Change } from '../../proposer/submit.ts';
import { checkUnchanged } from './checks.ts';
import { isLeftover, listedCopies, removeLeftovers } from './remove-copies.ts';
import { answeredCopy, surveyVolume, surveyVolumes, type Survey } from './survey.ts';
import { listedKept } from '../../standby/api/remove-pair.ts';
import { isLeaving } from '../../standby/rules/conversions.ts';
import { isInSync } from '../../standby/rules/pairs.ts';
import { keptCheckpoints } from '../../stacks/rules/stack.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';

/** Volumes that are pruned at once. It stays below `maxNodeCalls`. */
const batchSize = 8;

/** Implements `VolumeApi.prune`. */
export async function pruneVolumes(
  parts: ControlParts,
  context: RequestContext,
  { names, dryRun }: { readonly names: readonly string[]; readonly dryRun: boolean },
): Promise<CopyRemoval> {
  const { view } = parts.proposer;
  const rows = view
    .rows(Table.volumes)
    .filter(({ id }) => names.length === 0 || names.includes(id));
  // Replaced contents are not in the nodes' inventories.
  const others = rows.filter((row) => !hasLeftover(view, row)).map(({ id }) => id);
  const asked = await surveyVolumes(parts, { names: others, measure: false }, context.signal);
  const keeping = new Set(
    asked
      .flatMap(listedCopies)
      .flatMap(replacedAtHome)
      .map(({ Volume }) => Volume),
  );
  const due = rows
    .filter((row) => keeping.has(row.id) || hasLeftover(view, row))
    .map(({ id }) => id)
    .toSorted();
  const prune = async (name: string): Promise<CopyRemoval> => {
    const survey = await surveyVolume(parts, { name, measure: true }, context.signal);
    const plan = planPrune(parts.proposer.view, survey);
    return dryRun ? plan : { ...plan, ...(await carryOut(parts, context, survey, plan.Removed)) };
  };
  const reports: CopyRemoval[] = [];
  for (let at = 0; at < due.length; at += batchSize)
    reports.push(...(await Promise.all(due.slice(at, at + batchSize).map(prune))));
  return {
    Removed: reports.flatMap(({ Removed }) => Removed),
    Kept: reports.flatMap(({ Kept }) => Kept),
    Failed: reports.flatMap(({ Failed }) => Failed),
  };
}

function hasLeftover(view: StoreView, row: VolumeRow): boolean {
  if (listedKept(view, row.id).some(isLeftover)) return true;
  return copiesOf(view, row.id).some(
    ({ node, copy }) => node.id !== row.home.nodeId && standingOf(row, copy) !== 'diverged',
  );
}

/** The replaced contents of any other copy go, or stay, with that copy. */
function replacedAtHome(copy: ListedCopy): readonly ListedCopy[] {
  const { Volume, NodeID, Node, State, Replaced } = copy;
  if (State !== 'home' || Replaced === undefined) return [];
  const facts = {
    Empty: false,
    Size: replacedBytes(Replaced),
    ChangedAt: Replaced.at(-1)?.ChangedAt,
  };
  return [{ Volume, NodeID, Node, State: 'replaced', Replaced, ...facts }];
}

function planPrune(view: StoreView, survey: Survey): CopyRemoval {
  const copies = [...listedCopies(survey.volume), ...listedKept(view, survey.volume.Name)]
    .flatMap((copy) => (isLeftover(copy) ? [withCheckpoints(view, copy)] : replacedAtHome(copy)))
    .map((copy) => ({ ...copy, Reason: whyKept(view, survey, copy) }));
  return {
    Removed: copies.filter(({ Reason }) => Reason === undefined),
    Kept: copies.filter(({ Reason }) => Reason !== undefined),
    Failed: [],
  };
}

/** The checkpoints of a plain volume lie in its directory, and stay behind when it moves. */
function withCheckpoints(view: StoreView, copy: ListedCopy): ListedCopy {
  const Checkpoints = view.rows(Table.stacks).flatMap(({ id, releases }) =>
    keptCheckpoints(releases)
      .filter(({ checkpoint }) =>
        checkpoint.volumes.some((one) => one.name === copy.Volume && one.nodeId === copy.NodeID),
      )
      .map(({ number }) => ({ Stack: id, Before: number })),
  );
  return Checkpoints.length > 0 && !copy.Kept ? { ...copy, Checkpoints } : copy;
}

/** A stale copy is the way to recover a lost home, so it stays unless the home is known to be whole. */
function whyKept(view: StoreView, survey: Survey, copy: ListedCopy): string | undefined {
  if (refuserOf(view, 'delete', [copy.Volume]) || isLeaving(survey.row))
    return 'a move, restore or backup is running';
  if (view.rows(Table.stacks).some((one) => one.releases.hold?.mixedVolumes.includes(copy.Volume)))
    return "the rollback of its stack's data is unfinished";
  if (survey.row?.home.standby !== undefined && !isInSync(view, survey.row))
    return 'the standby is not in sync';
  const flaw = flawOfHome(survey, copy);
  if (flaw !== undefined) return `the home ${survey.volume.Home?.Node ?? ''} ${flaw}`;
  if (copy.Unreachable !== undefined) return `the node cannot be asked: ${copy.Unreachable}`;
  return copy.Container === undefined ? undefined : `container ${copy.Container} uses it`;
}

function flawOfHome(survey: Survey, leftover: ListedCopy): string | undefined {
  const { nodeId = '', lineage } = survey.row?.home ?? {};
  const answer = survey.answers.get(nodeId);
  if (typeof answer !== 'object')
    return answer === undefined ? 'was removed' : `cannot be asked: ${answer}`;
  const copy = answeredCopy(survey, nodeId);
  if (copy === undefined) return 'has no copy';
  if (copy.empty && (!leftover.Empty || leftover.Replaced !== undefined))
    return 'has an empty copy';
  const isLive = copy.record?.state === CopyState.copyLive && copy.record.lineage === lineage;
  return isLive ? undefined : 'has not confirmed its copy yet';
}

/**
 * A move that begins later fills its destination under the home's generation, and a delayed removal
 * must not take that for a leftover. So the nodes get a lower generation than the home has.
 */
async function carryOut(
  parts: ControlParts,
  context: RequestContext,
  survey: Survey,
  copies: readonly ListedCopy[],
): Promise<Omit<CopyRemoval, 'Kept'>> {
  const home = survey.row?.home;
  if (home === undefined || copies.length === 0) return { Removed: [], Failed: [] };
  const generation = Math.max(
    0,
    ...copies
      .filter((copy) => isLeftover(copy) && copy.Kept === undefined)
      .map(({ NodeID }) => answeredCopy(survey, NodeID)?.record?.generation ?? 0),
  );
  try {
    await submitAnyway(parts, context, (view) => pruneChange(view, survey, { generation, copies }));
  } catch (error) {
    if (!isShoalError(error) || error.code !== 'conflict') throw error;
    return { Removed: [], Failed: copies.map((copy) => ({ ...copy, Reason: error.message })) };
  }
  return await removeLeftovers(parts, { home: { ...home, generation }, copies }, context.signal);
}

/**
 * Raises the home's generation above that of the copies if a failed move has left them equal.
 * It writes the home in any case, which refuses an adoption that has already seen one of the copies.
 */
function pruneChange(
  view: StoreView,
  survey: Survey,
  { generation, copies }: { readonly generation: number; readonly copies: readonly ListedCopy[] },
): Change<void> {
  checkUnchanged(view, survey);
  const name = survey.volume.Name;
  const home = volumeRow(view, name)?.home;
  return {
    reason: reasonWith('volume prune', `${name} on ${copies.map(({ Node }) => Node).join(', ')}`),
    reads: readVolume(view, name),
    claims: [],
    ops: home
      ? [putHome(name, { ...home, generation: Math.max(home.generation, generation + 1) })]
      : [],
    result: undefined,
  };
}
