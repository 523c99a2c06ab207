import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { taskLabels } from '../../../common/pure/docker/task-labels.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { decodeJson, relayAnswer, sender, type EngineCalls } from '../engine-calls.ts';
import { pruneFilter } from '../network-filters.ts';
import type { ApiParts } from '../parts.ts';
import { filtersParameter } from '../query.ts';
import { jsonReply } from '../reply.ts';
import { type Route, untimedRoute } from '../call.ts';

const filterKeys: ReadonlySet<string> = new Set(['until', 'label', 'label!']);
const stopped = { all: '1', size: '1', filters: '{"status":["created","exited","dead"]}' };

/**
 * `POST /containers/prune`. It spares the containers of a stack's tasks, which Shoal starts again with their files.
 * A further `label!` filter would weaken the caller's own, so this route removes the others one by one.
 */
export function containerPruneRoute({ control, clock }: ApiParts, engine: EngineCalls): Route {
  const handle: Route['handle'] = async (call) => {
    if (control.facts().swarmState === 'inactive') return undefined;
    const send = sender(engine, call);
    const isPruned = pruneFilter(filtersParameter(call.request.query, filterKeys), clock.wallMs());
    const listing = await send('GET', '/containers/json', stopped);
    if (listing.status !== 200) return relayAnswer(listing);
    const result = { ContainersDeleted: [] as string[], SpaceReclaimed: 0 };
    for (const container of new JsonFields({ all: decodeJson(listing) }).children('all')) {
      const labels = container.textMap('Labels');
      if (labels.has(taskLabels.taskId) && labels.has(stackNamespaceLabel)) continue;
      if (!isPruned(labels, container.integer('Created') * 1000)) continue;
      const { status } = await send('DELETE', `/containers/${container.text('Id')}`);
      if (status !== 204) continue;
      result.ContainersDeleted.push(container.text('Id'));
      result.SpaceReclaimed += Math.max(0, container.integer('SizeRw'));
    }
    return jsonReply(200, result);
  };
  return untimedRoute('POST', '/containers/prune', 'admin', handle);
}
