import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { VolumeRequest } from '../../../proto/ports/volume-api.ts';
import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { CopyRemoval, ListedCopy, VolumeRemoval } from '../../../proto/http/volumes.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { readVolume } from '../rules/changes.ts';
import { describeVolume, isHostPath } from '../rules/policy.ts';
import { slotsUsing, tasksMounting, volumeRow } from '../rules/users.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { nodeBucket, servicesBucket } from '../../store/buckets.ts';
import { deleteOp, readBucket } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { submitAnyway, type Change } from '../../proposer/submit.ts';
import { endSeedChange } from '../../stacks/files/tree-changes.ts';
import { checkAnswered, checkToken, checkUnchanged } from './checks.ts';
import { isLeftover, listedCopies, removeLeftovers, removeNamed } from './remove-copies.ts';
import { surveyVolume, type Survey } from './survey.ts';
import { discardChange, listedKept, withPair } from '../../standby/api/remove-pair.ts';
import { activeStandby } from '../../standby/rules/pairs.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { refuserOf } from '../../operations/ruling.ts';
import { freshView } from '../../controlapi/fresh-view.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';

/** Implements `VolumeApi.remove`. */
export async function removeVolume(
  parts: ControlParts,
  context: RequestContext,
  request: VolumeRequest,
): Promise<VolumeRemoval> {
  const { name } = request;
  const node = request.node === '' ? undefined : findNode(parts.proposer.view, request.node);
  const survey = await surveyVolume(
    parts,
    { name, measure: true, also: node },
    context.signal,
  ).catch((error: unknown) => keptOnly(parts.proposer.view, name, error));
  // The checks below must see a task or an operation that began while the nodes were measuring.
  const view = await freshView(parts, context);
  checkNoOperation(view, name);
  checkUnchanged(view, survey);
  const plan = node === undefined ? planWhole(view, survey) : planCopy(view, survey, node);
  if (request.needsLeftovers === true) checkLeftoversGo(plan);
  const found = { Volume: survey.volume, Token: checkToken(request, survey.volume, plan.Removed) };
  if (request.dryRun) return { ...found, ...plan };
  const { row } = survey;
  if (node === undefined && row !== undefined)
    return { ...found, ...(await removeWhole(parts, context, { ...survey, row }, plan)) };
  await submitAnyway(parts, context, (now) => recordChange(now, survey, plan));
  await removeNamed(parts, survey, plan.Removed, context.signal);
  return { ...found, ...plan };
}

/** The survey of a volume of which only kept copies are left. */
function keptOnly(view: StoreView, Name: string, error: unknown): Survey {
  if (!isShoalError(error, 'notFound') || listedKept(view, Name).length === 0) throw error;
  const volume = { Name, Policy: '', Services: [], Copies: [] } as const;
  return { volume, row: undefined, answers: new Map() };
}

/** The empty change set that puts the removal of one copy into the timeline. */
function recordChange(view: StoreView, survey: Survey, { Removed }: CopyRemoval): Change<void> {
  checkUnchanged(view, survey);
  const name = survey.volume.Name;
  const reason = reasonWith('volume copy remove', `${name} on ${Removed[0]?.Node ?? ''}`);
  return { reason, reads: readVolume(view, name), claims: [], ops: [], result: undefined };
}

function planCopy(view: StoreView, survey: Survey, node: NodeRow): CopyRemoval {
  const { Name, Home } = survey.volume;
  const what = describeVolume(Name);
  const Node = nodeName(node);
  const kept = listedKept(view, Name).filter(({ NodeID }) => NodeID === node.id);
  const copy = listedCopies(survey.volume).find(({ NodeID }) => NodeID === node.id);
  // Kept copies go first and alone, so that the node's volume is not removed along with them.
  if (kept.length > 0) {
    if (survey.answers.has(node.id)) checkAnswered(survey, { NodeID: node.id, Node });
    const Reason = 'the same command removes it next';
    const Kept = copy && copy.State !== 'home' ? [{ ...copy, Reason }] : [];
    return { Removed: kept, Kept, Failed: [] };
  }
  if (copy === undefined && survey.row?.home.standby?.nodeId === node.id)
    throw refused(
      `node ${Node} has the standby of ${what}: run "shoal volume standby rm ${shellQuote(Name)}"`,
    );
  if (Home?.NodeID === node.id)
    throw refused(`node ${Node} is the home of ${what}: to remove the volume, leave out --node`);
  checkAnswered(survey, { NodeID: node.id, Node });
  if (copy === undefined) throw new ShoalError('notFound', `node ${Node} has no copy of ${what}`);
  const [task] = tasksMounting(view, Name, node.id);
  if (task !== undefined)
    throw refused(`a task of service ${task.revision.spec.name} uses ${what} on node ${Node}`);
  checkNoContainer(copy);
  return { Removed: [copy], Kept: [], Failed: [] };
}

function planWhole(view: StoreView, survey: Survey): CopyRemoval {
  const { Name, Home } = survey.volume;
  const all = withPair(view, survey.row, [
    ...listedCopies(survey.volume),
    ...listedKept(view, Name),
  ]);
  checkUnused(view, Name, Home?.NodeID ?? '');
  if (Home === undefined) {
    const nodes = [...new Set(all.map(({ Node }) => Node))].join(', ');
    throw refused(
      `${describeVolume(Name)} has no home: name the copy to remove with --node (${nodes})`,
    );
  }
  if (Home.State !== 'down' && Home.State !== 'removed') checkAnswered(survey, Home);
  const copies = all.map((copy) => ({ ...copy, Reason: whyKept(copy) }));
  const Removed = copies.filter(({ Reason }) => Reason === undefined);
  for (const copy of Removed) checkNoContainer(copy);
  return { Removed, Kept: copies.filter(({ Reason }) => Reason !== undefined), Failed: [] };
}

/** Without its home, such a copy would hold up the next service that mounts the volume. */
function checkLeftoversGo({ Removed, Kept }: CopyRemoval): void {
  const left = Kept.find(isLeftover);
  if (left !== undefined && Removed.some(({ State }) => State === 'home'))
    throw refused(
      `${left.Node} has an old copy of it, and ${left.Reason}. Repeat the command when ${left.Node} is back, or delete the rest with "shoal volume rm ${shellQuote(left.Volume)}"`,
    );
}

function whyKept(copy: ListedCopy): string | undefined {
  if (copy.Unreachable !== undefined) return `the node cannot be asked: ${copy.Unreachable}`;
  if (copy.State === 'home' || copy.State === 'standby' || isLeftover(copy)) return undefined;
  return 'it may hold data of its own, so only --node removes it';
}

/** The home goes first, so that nothing is lost if its node refuses. The row stays until then, so a failed removal can be repeated. */
async function removeWhole(
  parts: ControlParts,
  context: RequestContext,
  survey: Survey & { readonly row: VolumeRow },
  plan: CopyRemoval,
): Promise<CopyRemoval> {
  const { row } = survey;
  const home = plan.Removed.filter(({ State }) => State === 'home');
  const forget = (): Promise<void> =>
    submitAnyway(parts, context, (view) => forgetChange(view, row));
  // The leader writes a host path's record again for as long as the row exists.
  if (isHostPath(row.id)) await forget();
  if (row.home.standby !== undefined) {
    const mounted = home.map((copy) => ({ ...copy, Kept: undefined }));
    await removeNamed(parts, survey, mounted, context.signal);
    await submitAnyway(parts, context, (view) => discardChange(view, row, forgetChange(view, row)));
  }
  await removeNamed(parts, survey, home, context.signal);
  const copies = plan.Removed.filter((copy) => !home.includes(copy));
  const rest = await removeLeftovers(parts, { home: row.home, copies }, context.signal);
  if (!isHostPath(row.id)) await forget();
  return { Removed: [...home, ...rest.Removed], Kept: plan.Kept, Failed: rest.Failed };
}

export function forgetChange(view: StoreView, { id, home }: VolumeRow): Change<void> {
  const now = volumeRow(view, id);
  if (now !== undefined && now.home.nodeId !== home.nodeId)
    throw new ShoalError('conflict', `${describeVolume(id)} got another home during its removal`);
  checkNoOperation(view, id);
  checkUnused(view, id, home.nodeId);
  const seed = endSeedChange(view, id);
  const buckets = [servicesBucket, nodeBucket(home.nodeId)];
  return {
    reason: reasonWith('volume remove', id),
    reads: [
      ...readVolume(view, id),
      ...seed.reads,
      ...buckets.map((bucket) => readBucket(bucket, view.bucketVersion(bucket))),
    ],
    claims: [],
    ops: [...seed.ops, ...(now === undefined ? [] : [deleteOp(Table.volumes, id)])],
    result: undefined,
    needsFreshView: true,
  };
}

function checkUnused(view: StoreView, name: string, homeId: string): void {
  const specs = [
    ...slotsUsing(view, name).map(({ service }) => service.current.spec),
    ...tasksMounting(view, name, homeId).map(({ revision }) => revision.spec),
  ];
  const services = [...new Set(specs.map((spec) => spec.name))].toSorted().join(', ');
  if (services !== '')
    throw refused(
      `${describeVolume(name)} is in use by service ${services}: remove the service or its mount first`,
    );
}

function checkNoOperation(view: StoreView, name: string): void {
  const row = volumeRow(view, name);
  if (refuserOf(view, 'delete', [name]) || row?.home.standby !== activeStandby(row))
    throw refused(
      `a move, restore or backup of ${describeVolume(name)} is running: try again when it has ended`,
    );
}

function checkNoContainer({ Volume, Node, Container }: ListedCopy): void {
  if (Container !== undefined && !isHostPath(Volume))
    throw refused(`container ${Container} uses volume ${Volume} on node ${Node}: remove it first`);
}
