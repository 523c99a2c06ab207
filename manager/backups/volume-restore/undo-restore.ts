// Brings back the content that a restore has replaced.
import { isCopyName } from '../../../common/pure/volumes/copy-names.ts';
import type { RequestContext } from '../../../common/ports/api-call.ts';
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { UndoRequest, UndoResponse } from '../../../proto/http/volume-restores.ts';
import type { ClusterVolume } from '../../../proto/http/volumes.ts';
import { rollbackNotes } from '../../stacks/rollback/rules/data-rollback.ts';
import { readVolume } from '../../volumes/rules/changes.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { submitChange } from '../../proposer/submit.ts';
import { checkAnswered, checkUnchanged } from '../../volumes/api/checks.ts';
import { checkVolumeName, planRestore, restoreOps } from './restore-plan.ts';
import { planMember } from './restore-set.ts';
import { isHostPath } from '../../volumes/rules/policy.ts';
import { volumeGroup, volumeRow } from '../../volumes/rules/users.ts';
import { surveyVolume } from '../../volumes/api/survey.ts';
import type { StoreView } from '../../store/view.ts';
import { missedJobNotes, runsAfter } from '../../stacks/data/rules/missed-jobs.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { wayBack } from '../../stacks/checkpoints/rules/advice.ts';
import { nowMsOf, type ControlParts } from '../../controlapi/control-parts.ts';

/** Implements `VolumeApi.undoRestore`. */
export async function undoRestore(
  parts: ControlParts,
  context: RequestContext,
  { Name: name, ID: wanted, DryRun: isDryRun, Alone }: UndoRequest,
): Promise<UndoResponse> {
  if (isCopyName(name)) throw refused(`${name} is a node's copy, whose restore has no undo`);
  checkVolumeName(name);
  const survey = await surveyVolume(parts, { name, measure: isDryRun }, context.signal);
  const { Home, Copies } = survey.volume;
  if (Home === undefined)
    throw refused(
      `volume ${name} has no home: choose a copy with "shoal volume adopt ${shellQuote(name)} NODE"`,
    );
  const { node } = planRestore(parts.proposer.view, { name, to: '', ownNodeId: '' });
  checkAnswered(survey, Home);
  const kept = Copies.find(({ State }) => State === 'home')?.Replaced ?? [];
  // The latest restore may have run on an earlier home.
  const latest = Copies.flatMap(({ Replaced = [] }) => Replaced.map(({ ID }) => ID))
    .toSorted()
    .at(-1);
  const chosen = wanted || latest;
  const Content = kept.find(({ ID }) => ID === chosen);
  if (Content === undefined) throw notAtHome(parts.proposer.view, survey.volume, chosen);
  const timeMs = parseRfc3339(Content.Time ?? '') ?? Infinity;
  const With = Alone ? [] : await replacedWith(parts, name, Content.ID, context.signal);
  const names = [name, ...With];
  const notes = names.flatMap((one) => [
    ...planMember(parts.proposer.view, names, one, node).consequences,
    ...rollbackNotes(parts.proposer.view, one, Content.ID),
    ...missedJobNotes(parts.proposer.view, one, timeMs),
  ]);
  const id = isDryRun ? '' : parts.newSetId();
  if (!isDryRun)
    await submitChange(parts, context, (view) => {
      checkUnchanged(view, survey);
      const fields = { id, snapshot: '', replacedId: Content.ID, startedAtMs: nowMsOf(parts) };
      const what = `${names.join(', ')} from its replaced content ${Content.ID}`;
      return {
        reason: reasonWith('volume restore', what),
        reads: names.flatMap((one) => readVolume(view, one)),
        claims: [],
        ops: names.flatMap((one) =>
          restoreOps(view, planMember(view, names, one, node), {
            ...fields,
            missedRuns: runsAfter(view, one, timeMs),
          }),
        ),
        result: undefined,
      };
    });
  const Others = kept.filter((one) => one !== Content);
  const Consequences = [...new Set(notes)];
  return { Node: Home.Node, Content, Others, With, Consequences, OperationID: id };
}

/** The other volumes of its services whose content the same restore has replaced. */
async function replacedWith(
  parts: ControlParts,
  name: string,
  id: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const row = volumeRow(parts.proposer.view, name);
  const names = [];
  for (const other of row ? volumeGroup(parts.proposer.view, row) : []) {
    if (other.id === name || isHostPath(other.id)) continue;
    const { volume } = await surveyVolume(parts, { name: other.id, measure: false }, signal);
    const home = volume.Copies.find(({ State }) => State === 'home');
    if (home?.Replaced?.some(({ ID }) => ID === id)) names.push(other.id);
  }
  return names;
}

function notAtHome(
  view: StoreView,
  { Name, Copies }: ClusterVolume,
  id: string | undefined,
): ShoalError {
  if (id === undefined)
    return refused(
      `volume ${Name} has no restore to undo: no available node keeps content that one has replaced. "shoal volume prune" deletes such content`,
    );
  const holder = Copies.find(({ Replaced }) => Replaced?.some(({ ID }) => ID === id));
  if (holder === undefined)
    return new ShoalError(
      'notFound',
      `volume ${Name} has no replaced content ${id}: see "shoal volume inspect ${shellQuote(Name)}"`,
    );
  return refused(
    `the replaced content ${id} of volume ${Name} has stayed on ${holder.Node}: first ${wayBack(view, [{ name: Name, nodeId: holder.NodeID }])}`,
  );
}
