// Brings back the content that a restore has replaced.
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
  { Name: name, ID: wanted, DryRun: isDryRun }: UndoRequest,
): Promise<UndoResponse> {
  checkVolumeName(name);
  const survey = await surveyVolume(parts, { name, measure: isDryRun }, context.signal);
  const { Home, Copies } = survey.volume;
  if (Home === undefined)
    throw refused(
      `volume ${name} has no home: choose a copy with "shoal volume adopt ${shellQuote(name)} NODE"`,
    );
  const target = { name, to: '', ownNodeId: '' };
  const { consequences } = planRestore(parts.proposer.view, target);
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
  const Consequences = [
    ...consequences,
    ...rollbackNotes(parts.proposer.view, name, Content.ID),
    ...missedJobNotes(parts.proposer.view, name, timeMs),
  ];
  const id = isDryRun ? '' : parts.newSetId();
  if (!isDryRun)
    await submitChange(parts, context, (view) => {
      checkUnchanged(view, survey);
      const fields = {
        id,
        snapshot: '',
        replacedId: Content.ID,
        startedAtMs: nowMsOf(parts),
        missedRuns: runsAfter(view, name, timeMs),
      };
      return {
        reason: reasonWith('volume restore', `${name} from its replaced content ${Content.ID}`),
        reads: readVolume(view, name),
        claims: [],
        ops: restoreOps(view, planRestore(view, target), fields),
        result: undefined,
      };
    });
  const Others = kept.filter((one) => one !== Content);
  return { Node: Home.Node, Content, Others, Consequences, OperationID: id };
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
