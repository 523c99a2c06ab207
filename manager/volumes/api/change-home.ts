import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { lossOps } from '../rules/losses.ts';
import type { RequestContext } from '../../../common/ports/api-call.ts';
import { refused } from '../../../common/pure/errors.ts';
import type { VolumeRequest } from '../../../proto/ports/volume-api.ts';
import { CopyState } from '../../../proto/gen/objects.ts';
import type { HomeChange, VolumeCopyInfo } from '../../../proto/http/volumes.ts';
import { beginSeries } from '../../backups/rules/backups.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import {
  activeOperation,
  failOperation,
  readVolume,
  withHomeFields,
  volumesOfOperation,
} from '../rules/changes.ts';
import { copyOn, leftAtMs } from '../rules/copies.ts';
import { describeVolume, isHostPath } from '../rules/policy.ts';
import { getsShippedFiles, holdsOnlyShipped } from '../rules/shipped-copies.ts';
import { tiedNames, volumeRow } from '../rules/users.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { submitChange, type Change } from '../../proposer/submit.ts';
import { changedMeanwhile, checkAnswered, checkToken, checkUnchanged } from './checks.ts';
import { answeredCopy, surveyVolume, type Survey } from './survey.ts';
import {
  isPairLost,
  refuseIfPairSurvives,
  setPlainHome,
  survivorOf,
} from '../../standby/rules/lost.ts';
import { adoptableImages, adoptImage } from '../../standby/api/adopt-image.ts';
import { missedFields, runsAfter } from '../../stacks/data/rules/missed-jobs.ts';
import { isLeftover } from './remove-copies.ts';
import { holdsData } from '../rules/vanished.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';

/** `from` is absent for an adoption. */
type HomeRequest = VolumeRequest & { readonly from?: 'stale' | 'empty' };

/** The node that is to become the home. */
interface Target {
  readonly survey: Survey;
  readonly node: NodeRow;
  readonly copy: VolumeCopyInfo | undefined;
}

/** Implements `VolumeApi.adopt` and `VolumeApi.recover`. No copy is changed: those that are given up become diverged. */
export async function changeHome(
  parts: ControlParts,
  context: RequestContext,
  request: HomeRequest,
): Promise<HomeChange> {
  const { name, from } = request;
  const node = findNode(parts.proposer.view, request.node);
  if (from === undefined && adoptableImages(parts.proposer.view, name, node).length > 0) {
    const adopted = await adoptImage(parts, context, request);
    return { ...adopted, Tied: tiedElsewhere(parts.proposer.view, name, node) };
  }
  const { view } = parts.proposer;
  const targetOf = async (one: string): Promise<Target> => {
    const query = { name: one, measure: true, also: node };
    const survey = await surveyVolume(parts, query, context.signal);
    return { survey, node, copy: survey.volume.Copies.find(({ NodeID }) => NodeID === node.id) };
  };
  const named = await targetOf(name);
  const tied = from === 'empty' ? [] : tiedNames(view, name);
  const candidates = tied.filter((one) => copyOn(node, one) !== undefined);
  const others = (await Promise.all(candidates.map(targetOf))).filter((one) =>
    goesAlong(view, one, name),
  );
  const targets = [named, ...others];
  for (const target of targets) {
    const { survey } = target;
    refuseIfPairSurvives(view, survey.row);
    if (from !== undefined && !isPairLost(view, survey.row)) checkLost(survey);
    checkTarget(target);
    checks[from ?? 'adopt'](target, view);
  }
  const { volume } = named.survey;
  const With = others.map(({ survey }) => survey.volume);
  const copies = [volume, ...With].flatMap(({ Copies }) => Copies);
  const change = {
    Volume: volume,
    With,
    Token: checkToken(request, volume, copies),
    NodeID: node.id,
    Node: nodeName(node),
    Tied: tiedElsewhere(view, name, node).filter((one) => With.every(({ Name }) => Name !== one)),
    Shipped: shippedPart(view, named.survey),
  };
  if (!request.dryRun)
    await submitChange(parts, context, (now) =>
      homeChange(now, [named, ...others], { from, wallMs: parts.wallMs() }),
    );
  return change;
}

/** True if the node's copy of a tied volume belongs to the chosen one, as a database's log belongs to its data. */
function goesAlong(view: StoreView, { survey, node, copy }: Target, chosen: string): boolean {
  if (!copy || survey.row?.home.nodeId === node.id || survivorOf(view, survey.row)) return false;
  // A person has copied the host path by hand, so it is newer than a stale copy beside it.
  if (copy.State === 'stale') return !isHostPath(chosen);
  const isUnused = copy.Empty && answeredCopy(survey, node.id)?.record === undefined;
  return copy.State !== 'partial' && !isUnused;
}

/** A home that merely does not respond may still run the service. */
function checkLost(survey: Survey): void {
  const { Name, Home } = survey.volume;
  const what = describeVolume(Name);
  if (Home === undefined)
    throw refused(`${what} has no home to recover: choose a copy with "shoal volume adopt"`);
  if (Home.State === 'down' || Home.State === 'removed') return;
  const answer = survey.answers.get(Home.NodeID);
  if (typeof answer === 'string')
    throw refused(
      `the home of ${what}, ${Home.Node}, is not down and may still run the service, but cannot be asked (${answer}): repair the node, or shut it down first`,
    );
  if (Home.State === 'ready')
    throw refused(
      `${what} is not lost: its home ${Home.Node} is up and has it. See "shoal volume move" and "shoal volume adopt"`,
    );
}

function checkTarget({ survey, node, copy }: Target): void {
  const what = describeVolume(survey.volume.Name);
  const Node = nodeName(node);
  checkAnswered(survey, { NodeID: node.id, Node });
  if (activeOperation(survey.row)?.toNodeId === node.id)
    throw refused(`a move or restore is filling ${what} on node ${Node}: wait for its end`);
  if (copy?.Activity !== undefined && isLeftover(copy))
    throw refused(`the copy of ${what} on node ${Node} is busy: ${copy.Activity.Text}`);
  if (copy?.Container !== undefined)
    throw refused(
      `container ${copy.Container} on node ${Node} mounts ${what} and is not a task: stop it first`,
    );
}

const checks: Readonly<
  Record<'adopt' | 'stale' | 'empty', (target: Target, view: StoreView) => void>
> = {
  adopt: checkComplete,
  stale: (target, view) => {
    checkComplete(target);
    const { survey, node, copy } = target;
    if (copy?.State === 'stale') return;
    const name = survey.volume.Name;
    const Node = nodeName(node);
    throw refused(
      `the copy of ${describeVolume(name)} on node ${Node} is not stale, but has writes of its own: to use it, run "shoal volume adopt ${shellQuote(name)} ${nodeRef(view, node)}"`,
    );
  },
  empty: ({ survey, node, copy }) => {
    const name = survey.volume.Name;
    const Node = nodeName(node);
    if (copy === undefined && isHostPath(name))
      throw refused(`node ${Node} has no directory ${name}: create it first`);
    if (copy?.Empty === false)
      throw refused(
        `node ${Node} has a ${copy.State} copy of ${describeVolume(name)} that is not empty: choose another node, or remove the copy first`,
      );
  },
};

function checkComplete({ survey, node, copy }: Target): void {
  const { Name, Copies } = survey.volume;
  const what = describeVolume(Name);
  const Node = nodeName(node);
  if (copy === undefined) {
    const others = Copies.map((each) => `${each.Node} (${each.State})`).join(', ') || 'none';
    throw refused(`node ${Node} has no copy of ${what}; nodes that have one: ${others}`);
  }
  if (answeredCopy(survey, node.id)?.record?.state === CopyState.copyIncoming)
    throw refused(
      `the copy of ${what} on node ${Node} is incomplete, because a move or restore did not finish`,
    );
}

function shippedPart(view: StoreView, { volume, row }: Survey): HomeChange['Shipped'] {
  if (!getsShippedFiles(view, volume.Name)) return undefined;
  return volume.Home?.State !== 'removed' && holdsOnlyShipped(view, row) ? 'only' : 'partly';
}

function tiedElsewhere(view: StoreView, name: string, node: NodeRow): readonly string[] {
  return tiedNames(view, name).filter(
    (other) => (volumeRow(view, other)?.home.nodeId ?? node.id) !== node.id,
  );
}

/** Ends an active operation on all of its volumes, because its runner works on them together. */
function homeChange(
  view: StoreView,
  targets: readonly [Target, ...Target[]],
  { from, wallMs }: { readonly from: HomeRequest['from']; readonly wallMs: number },
): Change<void> {
  const [{ survey, node }] = targets;
  const names = targets.map((one) => one.survey.volume.Name);
  const verb = from === undefined ? 'adopt' : 'recover';
  const nowMs = clusterNowMs(view, wallMs);
  const active = new Set(names.flatMap((name) => activeOperation(volumeRow(view, name))?.id ?? []));
  const cancelled = [...active].flatMap((id) => volumesOfOperation(view, id));
  const error = `cancelled by "shoal volume ${verb} ${shellQuote(survey.volume.Name)}"`;
  const failures = cancelled.flatMap((row) => {
    const ops = failOperation(row, { code: 'cancelled', error }, nowMs);
    // `setPlainHome` raises the generation itself, so only the operation's op is needed.
    return names.includes(row.id) ? ops.slice(0, 1) : ops;
  });
  const source = { stale: ', from its stale copy', empty: ', empty', adopt: '' }[from ?? 'adopt'];
  const homes = targets.map((target) => newHome(view, target, from, nowMs));
  const read = new Set([...names, ...cancelled.map(({ id }) => id)]);
  return {
    reason: reasonWith(`volume ${verb}`, `${names.join(', ')} on ${nodeName(node)}${source}`),
    reads: [
      ...[...read].flatMap((one) => readVolume(view, one)),
      ...homes.flatMap((one) => one.reads),
    ],
    claims: [],
    ops: [...failures, ...homes.flatMap((one) => one.ops)],
    result: undefined,
    needsFreshView: true,
  };
}

function newHome(
  view: StoreView,
  { survey, node, copy }: Target,
  from: HomeRequest['from'],
  nowMs: number,
): Pick<Change<void>, 'reads' | 'ops'> {
  checkUnchanged(view, survey);
  refuseIfPairSurvives(view, survey.row);
  const name = survey.volume.Name;
  // A prune may be about to remove a stale copy. If it does so later, the data must count as vanished.
  const isStale = copy?.State === 'stale' && !copy.Empty;
  if (isStale && volumeRow(view, name)?.placementVersion !== survey.row?.placementVersion)
    throw changedMeanwhile(name);
  const hadData = isStale && holdsData(copyOn(node, name));
  const home = setPlainHome(view, name, findNode(view, node.id), nowMs);
  const dataMs = from === 'stale' ? (survey.row?.home.sinceMs ?? 0) : 0;
  const series = beginSeries(view, name, nowMs);
  const loss = {
    name,
    source: from === 'empty' ? undefined : `its copy on ${nodeName(node)}`,
    dataMs: survey.row && leftAtMs(survey.row, copyOn(node, name)),
  };
  const givesUp = survey.row
    ? shippedPart(view, survey) !== 'only'
    : survey.volume.Copies.length > 1;
  return {
    reads: series.reads,
    ops: [
      withHomeFields(home, {
        hadData,
        ...(from && missedFields(view, name, runsAfter(view, name, dataMs), nowMs)),
      }),
      ...series.ops,
      ...(givesUp ? lossOps(view, loss, nowMs) : []),
    ],
  };
}
