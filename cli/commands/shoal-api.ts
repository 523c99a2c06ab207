import type { InputOf, ResponseOf, RouteKey } from '../../proto/http/shoal-routes.ts';
import type { ApiRequest, CommandContext } from './context.ts';
import { apiPath } from './resources.ts';

/** Calls a `/shoal` route that responds with JSON. @throws like `DaemonApi.call` */
export async function callRoute<Key extends RouteKey>(
  { api }: CommandContext,
  key: Key,
  input: InputOf<Key>,
  signal: AbortSignal,
): Promise<ResponseOf<Key>> {
  return (await api.call(routeRequest(key, input), signal)) as ResponseOf<Key>;
}

/** The request for a `/shoal` route. Undefined query parameters are left out. */
export function routeRequest<Key extends RouteKey>(key: Key, input: InputOf<Key>): ApiRequest {
  const [method, pattern] = key.split(' ') as [ApiRequest['method'], string];
  const { query = {}, body } = input as { query?: object; body?: unknown };
  const params = input as Readonly<Record<string, string>>;
  const path = pattern.replaceAll(/\/\**:(\w+)/g, (_, name: string) => apiPath(params[name] ?? ''));
  const given = Object.entries(query).filter(([, value]) => value !== undefined);
  return {
    method,
    path,
    query: Object.fromEntries(given.map(([name, value]) => [name, String(value)])),
    body,
  };
}
