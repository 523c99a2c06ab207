import { useEffect, useState } from 'preact/hooks';

import type { ClusterEvent } from '../../proto/http/docker-objects.ts';
import type { InputOf, ResponseOf, RouteKey } from '../../proto/http/shoal-routes.ts';
import { ApiError, messageOf } from './client.ts';
import { Refresher } from './refresher.ts';
import { useSession } from './session.ts';

/** The last response for a path. After an error, `data` is still the last good one. */
export interface Live<Body> {
  readonly data?: Body | undefined;
  readonly error?: string | undefined;
}

/**
 * Loads a path of the API, and loads it again after events. An empty path loads nothing.
 * @param subject the id of a service or node: events about others are then ignored
 * @param pollMs also loads at this interval while the tab is visible, for data that changes without events
 */
export function useLive<Body>(path: string, subject?: string, pollMs?: number): Live<Body> {
  const { client, feed } = useSession();
  const [state, setState] = useState<Live<Body> & { readonly path?: string }>({});
  useEffect(() => {
    if (path === '') return undefined;
    const unmounted = new AbortController();
    const refresher = new Refresher(async () => {
      try {
        setState({ path, data: await client.get<Body>(path, unmounted.signal) });
        return true;
      } catch (error) {
        if (unmounted.signal.aborted) return true;
        setState((old) => ({ ...(old.path === path ? old : { path }), error: messageOf(error) }));
        return error instanceof ApiError && error.status >= 400 && error.status < 500;
      }
    });
    const unsubscribe = feed.subscribe((event) => {
      if (event === undefined || subject === undefined || concerns(event, subject))
        refresher.request();
    });
    const poll = (): void => {
      if (!document.hidden) refresher.poll();
    };
    const timer = pollMs === undefined ? undefined : setInterval(poll, pollMs);
    return () => {
      clearInterval(timer);
      unsubscribe();
      refresher.stop();
      unmounted.abort();
    };
  }, [client, feed, path, subject, pollMs]);
  return state.path === path ? state : {};
}

/** `useLive` for a `/shoal` route. */
export function useRoute<Key extends RouteKey & `GET ${string}`>(
  key: Key,
  input: InputOf<Key>,
  subject?: string,
  pollMs?: number,
): Live<ResponseOf<Key>> {
  const { query } = input as { query?: Record<string, string> };
  const valueOf = (name: string): string => (input as Record<string, string>)[name] ?? '';
  const path = key
    .slice('GET '.length)
    .replaceAll(/:(\w+)/g, (_, name: string) => encodeURIComponent(valueOf(name)));
  return useLive(query ? `${path}?${new URLSearchParams(query)}` : path, subject, pollMs);
}

/** A change of any node can change the state of a service's tasks. */
function concerns({ Type, Actor }: ClusterEvent, id: string): boolean {
  const { ID, Attributes = {} } = Actor;
  return Type === 'node' || [ID, Attributes['service'], Attributes['node']].includes(id);
}
