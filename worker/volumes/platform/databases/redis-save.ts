// Has a Redis or Valkey server write its dump. No response is ever quoted, because an error may repeat a password.
import { readFile, readlink, stat, statfs } from 'node:fs/promises';
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ContainerStart } from '../../../../common/platform/engine/volume-client.ts';
import { runProgram } from '../../../../common/platform/programs.ts';
import { needsNoSave } from '../../../../common/pure/volumes/databases.ts';
import { systemEnv } from '../confined-process.ts';
import { holdDirect, pathIn } from '../trees/beneath.ts';
import { loginCommands, settingsOf } from './redis-settings.ts';

/** Runs in the server's network namespace, so the image needs no client. Only root can read its environment. */
const client = `const { to, text } = JSON.parse(process.env.REQUEST), socket = net.connect(to);
socket.write(text); socket.pipe(process.stdout);`;
const info = 'INFO persistence';
const isBusy = /^(?:rdb_bgsave_in_progress:1|-ERR .*(?:in progress|child process))/m;

/** Returns why the server's files lack its latest writes, or an empty text. @throws if the server is out of reach */
export async function saveRedis(
  proc: string,
  container: ContainerStart,
  signal: AbortSignal,
  isDryRun: boolean,
): Promise<string> {
  // Such as `redis-server *:6379`, or `redis-server unixsocket:/run/redis.sock`.
  const title = await readFile(`${proc}/cmdline`, 'utf8');
  if (title.includes('[sentinel]')) return '';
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
  if (/^(?:aof_enabled:1|rdb_changes_since_last_save:0|loading:1)\r/m.test(state)) return '';
  if (points === undefined ? needsNoSave(settings) : points === '0') return '';
  if (state.startsWith('-NOAUTH')) return 'Shoal did not find its password: set REDISCLI_AUTH';
  if (!state.includes('aof_enabled')) return 'it does not answer INFO without TLS';
  // It may be a cache, which must not get a first dump that it would later load.
  if (points === undefined && !(await stat(`${proc}/cwd/dump.rdb`).catch(() => undefined)))
    return 'it refuses CONFIG GET';
  // After a failed save, the server refuses writes.
  const { bavail, bsize } = await statfs(`${proc}/cwd`);
  if (bavail * bsize < Number(/^used_memory:(\d+)/m.exec(state)?.[1]))
    return 'its disk is too full';
  if (isDryRun) return '';
  const whenIdle = async (command: string): Promise<string> => {
    for (let pauseMs = 50; ; pauseMs = Math.min(2 * pauseMs, 1000)) {
      const response = await ask(command);
      if (!isBusy.test(response)) return response;
      await sleep(pauseMs, undefined, { signal });
    }
  };
  // A save that is already running lacks the writes since its start.
  if (!(await whenIdle('BGSAVE')).includes('saving started')) return 'it refuses BGSAVE';
  return (await whenIdle(info)).includes('bgsave_status:ok') ? '' : 'BGSAVE failed: see its log';
}
