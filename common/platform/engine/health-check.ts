import { setTimeout as sleep } from 'node:timers/promises';

import { listOf, member, textOf } from './parse.ts';

const pollMs = 10;
const pollsMax = 200;

/** The engine calls that a check needs. Both return the response's JSON. */
interface Calls {
  get(path: string): Promise<unknown>;
  post(path: string, body: unknown): Promise<unknown>;
}

/** See `EngineApi.runHealthCheck`. @param path the container's path in the API */
export async function runHealthCheck(calls: Calls, path: string): Promise<boolean | undefined> {
  const config = member(await calls.get(`${path}/json`), 'Config');
  const [kind, ...words] = listOf(member(config, 'Healthcheck'), 'Test');
  if (kind !== 'CMD' && kind !== 'CMD-SHELL') return undefined;
  const shell = listOf(config, 'Shell');
  const prefix = shell.length > 0 ? shell : ['/bin/sh', '-c'];
  const created = await calls.post(`${path}/exec`, {
    Cmd: kind === 'CMD' ? words : [...prefix, ...words],
  });
  const exec = `/exec/${encodeURIComponent(textOf(created, 'Id'))}`;
  await calls.post(`${exec}/start`, { Detach: true });
  for (let polls = 0; polls < pollsMax; polls += 1) {
    const exitCode = member(await calls.get(`${exec}/json`), 'ExitCode');
    if (typeof exitCode === 'number') return exitCode === 0;
    await sleep(pollMs);
  }
  return undefined;
}
