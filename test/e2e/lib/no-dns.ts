import type { Dockerd } from '../../integration/lib/dockerd.ts';

/** Makes DNS queries in the engine's namespaces fail at once. Otherwise each pull and registry lookup waits for their timeouts. */
export async function refuseDns(engine: Dockerd): Promise<void> {
  const script = 'echo nameserver 127.0.0.1 >"$0"; mount --bind "$0" /etc/resolv.conf';
  await engine.exec('sh', ['-ec', script, `${engine.logPath}.resolv`]);
}
