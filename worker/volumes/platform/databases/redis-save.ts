// Has a Redis or Valkey server write its dump. No response is ever quoted, because an error may repeat a password.
import { readFile, readlink, stat, statfs } from 'node:fs/promises';
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ContainerStart } from '../../../../common/platform/engine/volume-client.ts';
import { runProgram } from '../../../../common/platform/programs.ts';
import { needsNoSave } from '../../../../common/pure/volumes/databases.ts';
import type { SaveOutcome } from '../../../../proto/ports/volume-host.ts';
import { systemEnv } from '../confined-process.ts';
import { holdDirect, pathIn } from '../trees/beneath.ts';
import { loginCommands, settingsOf } from './redis-settings.ts';
import { whyStopLoses } from './redis-stop.ts';

/** Runs in the server's network namespace, so the image needs no client. Only root can read its environment. */
const client = `const { to, text } = JSON.parse(process.env.REQUEST), socket = net.connect(to);
socket.write(text); socket.pipe(process.stdout);`;
const info = 'INFO persistence';
const isBusy = /^(?:rdb_bgsave_in_progress:1|-ERR .*(?:in progress|child process))/m;
const saved = { why: '' };

/** @throws if the server is out of reach */
export async function saveRedis(
  proc: string,
  container: ContainerStart,
  signal: AbortSignal,
  isDryRun: boolean,
): Promise<SaveOutcome> {
  // Such as `redis-server *:6379`, or `redis-server unixsocket:/run/redis.sock`.
  const title = await readFile(`${proc}/cmdline`, 'utf8');
  if (title.includes('[sentinel]')) return saved;
  const [, host = '', port = ''] = /^\S+ -?(\S+):([^\s\0]+)/.exec(title) ?? [];
  const path = resolve(await readlink(`${proc}/cwd`), port.replace(/^\/var\/run\//, '/run/'));
  await using socket = host === 'unixsocket' ? await holdDirect(path, `${proc}/root/`) : undefined;
  const local = isIP(host) ? host : '127.0.0.1';
  const to = socket ? { path: pathIn(socket) } : { host: local, port: Number(port || NaN) };
  let login = '';
  const ask = async (...commands: readonly string[]): Promise<string> => {
    const REQUEST = JSON.stringify({ to, text: [login, ...commands, 'QUIT\r\n'].join('\r\n') });
    const args = [`--net=${proc}/ns/net`, process.execPath, '-e', client];
    return (await runProgram('nsenter', args, { env: { ...systemEnv, REQUEST }, signal })).stdout;
  };
  const status = (): Promise<string> => ask(info, 'INFO memory', 'CONFIG GET save').catch(() => '');
  const settings = await settingsOf(proc, container);
  let state = await status();
  if (state.startsWith('-NOAUTH')) {
    const logins = loginCommands(settings);
    login = logins[(await ask(...logins)).split('\r\n').indexOf('+OK')] ?? '';
    state = await status();
  }
  signal.throwIfAborted();
  const points = /^save\r\n\$(\d+)/m.exec(state)?.[1];
  if (/^(?:aof_enabled:1|rdb_changes_since_last_save:0|loading:1)\r/m.test(state)) return saved;
  if (points === undefined ? needsNoSave(settings) : points === '0') return saved;
  const refusal = async (why: string): Promise<SaveOutcome> => ({
    why,
    stopObstacle: await whyStopLoses(proc, container, `${settings}\n${state}`),
  });
  if (state.startsWith('-NOAUTH'))
    return await refusal('Shoal did not find its password: set REDISCLI_AUTH');
  if (!state.includes('aof_enabled')) return await refusal('it does not answer INFO without TLS');
  // It may be a cache, which must not get a first dump that it would later load.
  if (points === undefined && !(await stat(`${proc}/cwd/dump.rdb`).catch(() => undefined)))
    return await refusal('it refuses CONFIG GET');
  // After a failed save, the server refuses writes.
  const { bavail, bsize } = await statfs(`${proc}/cwd`);
  if (bavail * bsize < Number(/^used_memory:(\d+)/m.exec(state)?.[1]))
    return { why: 'its disk is too full' };
  if (isDryRun) return saved;
  const whenIdle = async (command: string): Promise<string> => {
    for (let pauseMs = 50; ; pauseMs = Math.min(2 * pauseMs, 1000)) {
      const response = await ask(command);
      if (!isBusy.test(response)) return response;
      await sleep(pauseMs, undefined, { signal });
    }
  };
  // A save that is already running lacks the writes since its start.
  if ((await whenIdle('BGSAVE')).includes('saving started')) {
    const isSaved = (await whenIdle(info)).includes('bgsave_status:ok');
    return isSaved ? saved : { why: 'BGSAVE failed: see its log' };
  }
  // SAVE blocks the clients, but for less time than a stop. Its response comes before that of QUIT.
  const response = await whenIdle('SAVE');
  if (response.endsWith('+OK\r\n'.repeat(2))) return saved;
  const isRefused = /^-(?:ERR unknown command|NOPERM)/m.test(response);
  return isRefused
    ? await refusal('it refuses BGSAVE and SAVE')
    : { why: 'SAVE failed: see its log' };
}
