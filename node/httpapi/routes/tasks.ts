import type { ApiRole } from '../../../common/pure/access/api-roles.ts';
import type {
  ClusterApi,
  NetworkView,
  RequestContext,
  TaskView,
} from '../../../proto/ports/cluster-api.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import type { TaskSpec } from '../../../proto/gen/specs.ts';
import { writeTaskSpec } from '../shapes/service-spec-writer.ts';
import { attachedNetworkJson, taskJson } from '../shapes/task.ts';
import { checkLabelFilters, hideInTask, seesValues } from '../access/hidden-values.ts';
import type { Response } from '../http.ts';
import type { ListReplies } from '../list-reply.ts';
import { logReply } from '../logs/log-stream.ts';
import { RateLimiter } from '../rate-limiter.ts';
import type { ApiParts } from '../parts.ts';
import { filtersParameter, withFilterValues } from '../query.ts';
import { textReply } from '../reply.ts';
import { type Call, type Route, timedRoute, untimedRoute } from '../call.ts';

/**
 * Polls per second by clients that wait for a service to converge, and the longest delay of a
 * poll above that rate.
 */
const maxWaitingLooks = 100;
const waitingLookMsMax = 2_000;

const filterKeys: ReadonlySet<string> = new Set([
  '_up-to-date',
  'desired-state',
  'id',
  'label',
  'name',
  'node',
  'runtime',
  'service',
]);

/** The `/tasks` routes. */
export function taskRoutes(parts: ApiParts, replies: ListReplies): readonly Route[] {
  const { control } = parts;
  const whole = new TaskWriter((spec) => spec);
  const hiding = new TaskWriter(hideInTask);
  const lists: Lists = {
    replies,
    writerFor: (role) => (seesValues(role) ? whole : hiding),
    waiting: new RateLimiter({
      clock: parts.clock,
      perSecond: maxWaitingLooks,
      waitMsMax: waitingLookMsMax,
    }),
  };
  return [
    timedRoute('GET', '/tasks', 'monitor', (call) => listTasks(parts, lists, call)),
    timedRoute('GET', '/tasks/:id', 'monitor', async ({ params, context, caller }) => {
      const api = control.cluster();
      const task = await api.getTask(context, params['id'] ?? '');
      const networkJson = await networkTexts(api, context, [task]);
      return textReply(200, lists.writerFor(caller.role).write(task, networkJson));
    }),
    untimedRoute('GET', '/tasks/:id/logs', 'read-only', (call) => readLogs(parts, call)),
  ];
}

async function readLogs(parts: ApiParts, call: Call): Promise<Response> {
  return await logReply(parts, call, async (context) => {
    const api = parts.control.cluster();
    const { meta, spec } = await api.getTask(context, call.params['id'] ?? '');
    return { selector: { kind: 'task', ref: meta.id }, tty: spec.container?.tty === true };
  });
}

/** State shared by all task list requests. */
interface Lists {
  readonly replies: ListReplies;
  readonly writerFor: (role: ApiRole) => TaskWriter;
  readonly waiting: RateLimiter;
}

async function listTasks(
  { control }: ApiParts,
  { replies, writerFor, waiting }: Lists,
  { request, context, caller }: Call,
): Promise<Response> {
  const given = filtersParameter(request.query, filterKeys);
  checkLabelFilters(caller, given);
  const filters = withFilterValues(given, 'desired-state', Object.keys(TaskState));
  // Rate-limit this filter: only clients that wait for a service to converge use it, each polling
  // five times a second.
  if (filters.has('_up-to-date')) await waiting.pass(context.signal);
  const api = control.cluster();
  const tasks = await api.listTasks(context, filters);
  const networkJson = await networkTexts(api, context, tasks);
  const writer = writerFor(caller.role);
  return replies.reply(tasks, (task) => writer.write(task, networkJson), request.signal);
}

/** Returns the encoded JSON of the network with this id. */
type NetworkJson = (id: string) => string;

async function networkTexts(
  api: ClusterApi,
  context: RequestContext,
  tasks: Iterable<TaskView>,
): Promise<NetworkJson> {
  const hasAddresses = Iterator.from(tasks).some((task) => task.addresses.length > 0);
  const networks = hasAddresses ? await api.listNetworks(context) : [];
  const byId = new Map<string, NetworkView>(networks.map((network) => [network.meta.id, network]));
  const texts = new Map<string, string>();
  return (id) => texts.getOrInsertComputed(id, () => attachedNetworkJson(id, byId.get(id)));
}

/**
 * Encodes tasks as JSON. Each spec's JSON is cached while the spec lives, because many tasks share
 * one and clients poll five times a second.
 */
class TaskWriter {
  readonly #specs = new WeakMap<TaskSpec, string>();
  readonly #shown: (spec: TaskSpec) => TaskSpec;

  constructor(shown: (spec: TaskSpec) => TaskSpec) {
    this.#shown = shown;
  }

  write(task: TaskView, networkJson: NetworkJson): string {
    return taskJson(task, this.#specJson(task.spec), networkJson);
  }

  #specJson(spec: TaskSpec): string {
    return this.#specs.getOrInsertComputed(spec, () =>
      JSON.stringify(writeTaskSpec(this.#shown(spec))),
    );
  }
}
