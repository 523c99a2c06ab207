import { useEffect, useState } from 'preact/hooks';

import { type Client, messageOf } from './client.ts';
import { useSession } from './session.ts';
import type { Live } from './use-live.ts';

/**
 * Loads something that is too slow to load after every event. The last result stays while the next one loads.
 * @param key `load` runs again when this changes
 * @param pauseMs `load` also runs again this long after it has ended, while the tab is visible
 */
export function useLoaded<Body>(
  key: string,
  load: (client: Client, signal: AbortSignal) => Promise<Body>,
  pauseMs?: number,
): Live<Body> {
  const { client } = useSession();
  const [state, setState] = useState<Live<Body>>({});
  useEffect(() => {
    const replaced = new AbortController();
    let timer: number | undefined;
    const run = async (isWanted: boolean): Promise<void> => {
      try {
        if (isWanted) setState({ data: await load(client, replaced.signal) });
      } catch (error) {
        if (!replaced.signal.aborted) setState(({ data }) => ({ data, error: messageOf(error) }));
      }
      if (pauseMs !== undefined && !replaced.signal.aborted)
        timer = setTimeout(() => void run(!document.hidden), pauseMs);
    };
    void run(true);
    return () => {
      clearTimeout(timer);
      replaced.abort();
    };
    // oxlint-disable-next-line react-hooks/exhaustive-deps -- `key` stands for `load`
  }, [client, key, pauseMs]);
  return state;
}
