import { readdir, readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { proxyFiles } from '../../../worker/proxy/process/files.ts';
import { killIfAlive } from '../../integration/lib/processes.ts';

/**
 * Kills the proxy processes of `directory`, and waits until they have ended. A proxy writes its compile cache as it exits, after it has
 * closed its session and removed its pid file. Its title hides its arguments, so its environment identifies it.
 */
export async function endProxies(directory: string): Promise<void> {
  const variable = `NODE_COMPILE_CACHE=${proxyFiles(directory).cache}\0`;
  const read = (pid: string, file: string): Promise<string> =>
    readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '');
  const end = async (pid: string): Promise<void> => {
    if ((await read(pid, 'comm')) !== 'shoal-proxy\n') return;
    while ((await read(pid, 'environ')).includes(variable) && killIfAlive(Number(pid)))
      await sleep(10);
  };
  await Promise.all((await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(end));
}
