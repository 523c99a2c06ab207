import { JsonFields } from '../../common/pure/text/json-fields.ts';
import type { InputOf, ParamsOf, ResponseOf, RouteKey } from '../../proto/http/shoal-routes.ts';
import { shoalRoutes } from '../../proto/http/shoal-routes.ts';
import { readJsonBody } from './body.ts';
import type { Call, Route } from './call.ts';
import type { Response } from './http.ts';
import { deadlines } from '../deadlines.ts';
import type { Query } from './query.ts';
import { emptyReply, jsonReply } from './reply.ts';

type NamesIn<Input, Part extends string> =
  Input extends Partial<Record<Part, infer Value>> ? keyof NonNullable<Value> & string : never;

/** A call whose parameters and fields have the names that the table gives. The handler still validates their values. */
export interface ShoalCall<Key extends RouteKey> extends Call {
  readonly params: ParamsOf<Key> & Call['params'];
  readonly query: Query<NamesIn<InputOf<Key>, 'query'>>;
  readonly body: () => Promise<JsonFields<NamesIn<InputOf<Key>, 'body'>>>;
}

type Deadline = Pick<Route, 'deadlineMs'>;

/** Serves a route of the table with the JSON that `answer` returns. */
export function shoalRoute<Key extends RouteKey>(
  key: Key,
  answer: (call: ShoalCall<Key>) => Promise<ResponseOf<Key>>,
  deadline?: Deadline,
): Route {
  const { status = 200 } = shoalRoutes[key];
  const reply = (value: unknown): Response =>
    status === 204 ? emptyReply(status) : jsonReply(status, value);
  return rawShoalRoute(key, async (call) => reply(await answer(call)), deadline);
}

/** Like `shoalRoute`, for a handler that encodes its own response, such as a stream. */
export function rawShoalRoute<Key extends RouteKey>(
  key: Key,
  respond: (call: ShoalCall<Key>) => Promise<Response>,
  { deadlineMs }: Deadline = { deadlineMs: deadlines.apiRequestMs },
): Route {
  const [method, path] = key.split(' ') as [Route['method'], string];
  const handle = (call: Call): Promise<Response> => {
    const params = call.params as ShoalCall<Key>['params'];
    const body = async (): Promise<JsonFields> => new JsonFields(await readJsonBody(call));
    return respond({ ...call, params, query: call.request.query, body });
  };
  return { method, path, role: shoalRoutes[key].role, deadlineMs, handle };
}
