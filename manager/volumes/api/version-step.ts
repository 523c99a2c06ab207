import { stepText, whyForbidden } from '../../../common/pure/volumes/database-versions.ts';
import { attempt, isShoalError, refused } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { UpdateState } from '../../../proto/gen/objects.ts';
import { deadlines } from '../../deadlines.ts';
import { dataOfSpec } from '../../stacks/data/rules/data-record.ts';
import { changesImage, databaseData } from '../../stacks/data/rules/database-changes.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import { shortName, stackOf } from '../../stacks/rules/stack.ts';
import { findStep } from '../../stacks/plan/find-step.ts';
import type { Nodes } from '../../stacks/plan/local-images.ts';
import {
  admitService,
  type AdmissionParts,
  type ServiceRequest,
} from '../../controlapi/services/admission.ts';
import { findService } from '../../controlapi/services/service.ts';

/** Refuses a database's one-way step outside a release, unless `answers` accepts it. @throws ShoalError */
export async function checkVersionStep(
  nodes: Nodes,
  request: Extract<ServiceRequest, { kind: 'update' | 'rollback' }>,
  parts: AdmissionParts,
  answers: readonly string[],
): Promise<void> {
  const { view } = nodes;
  const row = attempt(() => findService(view, request.ref));
  const record = isShoalError(row) ? [] : dataOfSpec(view, row.current.spec);
  // The caller reports why a change is not admitted.
  const change = record.length > 0 && attempt(() => admitService(view, request, parts));
  if (!change || isShoalError(change) || isShoalError(row)) return;
  const { spec } = change;
  const isRollback = request.kind === 'rollback';
  const state = row.lifecycle?.updateState;
  // The way out of an unfinished update asks nothing.
  if (isRollback && (state === UpdateState.updating || state === UpdateState.paused)) return;
  const data = databaseData(view, record, spec);
  if (!data || !changesImage(view, data)) return;
  const stack = stackOf(spec);
  const { step, unpulled, copy } = await findStep(nodes, stack, data, {
    limitMs: deadlines.formerImageMs,
  });
  const id = `major/${shortName(stack, spec)}`;
  const forbidden = step && whyForbidden(step, copy?.databaseVersion);
  const back =
    stack && step?.kind === 'downgrade'
      ? ` "shoal stack rollback ${stack} --data" returns to that version with its data.`
      : '';
  if (forbidden) throw refused(forbidden + back);
  const text = step ? stepText(spec.name, step) : unpulled;
  if (text === undefined || answers.includes(id)) return;
  const verb = isRollback ? 'rollback' : `update --image ${shellQuote(imageOf(spec))}`;
  const how = isRollback ? 'run' : 'run this with your other options';
  throw refused(
    `${text} If you are sure, ${how}: shoal service ${verb} --accept ${shellQuote(id)} ${spec.name}`,
  );
}
