// `docker ps --filter is-task`. The engine cannot apply it, because it knows only the tasks of its own swarm.
import { JsonFields } from '../../common/pure/text/json-fields.ts';
import { isJsonObject, type JsonObject } from '../../common/pure/text/json.ts';
import { logProbePrefix, taskLabels } from '../../common/pure/docker/task-labels.ts';
import { decodeJson, type EngineAnswer } from './engine-calls.ts';
import { objectsOf } from './engine-networks.ts';
import { encodeText } from './reply.ts';
import { parseObject } from './shapes/container-networks.ts';

export interface TaskFilter {
  /** The query for the engine, without the filter and without the limit, which counts what the filter leaves. */
  readonly query: URLSearchParams;
  readonly apply: (answer: EngineAnswer) => EngineAnswer;
}

/** Undefined if the query has no valid `is-task` filter. The engine reports an invalid one. */
export function readTaskFilter(given: URLSearchParams, nodeId: string): TaskFilter | undefined {
  const { 'is-task': values, ...others } = parseObject(given.get('filters') ?? '{}');
  const has = (word: string): boolean =>
    Array.isArray(values) ? values.includes(word) : isJsonObject(values) && values[word] === true;
  const wantsTasks = ['true', '1'].some(has);
  if (wantsTasks === ['false', '0'].some(has)) return undefined;
  const query = new URLSearchParams(given);
  query.set('filters', JSON.stringify(others));
  const limit = Number(/^\+?\d+$/.exec(query.get('limit') ?? '')?.[0]) || undefined;
  if (limit !== undefined) {
    query.delete('limit');
    // With a limit, the engine also lists stopped containers.
    query.set('all', '1');
  }
  const apply = (answer: EngineAnswer): EngineAnswer => {
    if (answer.status !== 200) return answer;
    const listed = objectsOf(decodeJson(answer)).filter(
      (container) => kindOf(container, nodeId) === (wantsTasks ? 'task' : 'plain'),
    );
    return { ...answer, body: encodeText(`${JSON.stringify(listed.slice(0, limit))}\n`) };
  };
  return { query, apply };
}

function kindOf(container: JsonObject, nodeId: string): 'task' | 'helper' | 'plain' {
  const fields = new JsonFields(container);
  const names = fields.texts('Names');
  const labels = fields.textMap('Labels');
  if (names.includes(`/${logProbePrefix}${nodeId}`)) return 'helper';
  const taskId = labels.get(taskLabels.taskId);
  if (!taskId) return 'plain';
  // Another node's labels mean a task of the engine's own swarm, or an image that was committed from a task.
  const isOwn = labels.get(taskLabels.nodeId) === nodeId;
  return isOwn || names.some((name) => name.endsWith(`.${taskId}`)) ? 'task' : 'plain';
}
