import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { isReporting } from '../../store/node-status.ts';
import type { StoreView } from '../../store/view.ts';
import { homeNode } from '../rules/copies.ts';
import { holdsData } from '../rules/vanished.ts';
import { askNodes } from './survey.ts';
import { forkedVolumes, forkError } from '../../controlapi/services/forks.ts';
import type { NodeChannels } from '../../leader/node-step.ts';

/** Asks the homes, whose reports may lag a minute behind the first write. @throws ShoalError `failedPrecondition` */
export async function checkNoUnreportedFork(
  parts: NodeChannels,
  view: StoreView,
  spec: ServiceSpec,
  signal: AbortSignal,
): Promise<void> {
  const rows = forkedVolumes(view, spec);
  const nodes = rows.map((row) => homeNode(view, row)).filter(isReporting);
  const names = rows.map(({ id }) => id);
  const answers = await askNodes(parts, nodes, { names, measure: false }, signal);
  for (const row of rows) {
    const answer = answers.get(row.home.nodeId);
    if (typeof answer !== 'object') continue;
    if (answer.some(({ copy }) => copy?.name === row.id && holdsData(copy)))
      throw forkError(view, spec, row);
  }
}
