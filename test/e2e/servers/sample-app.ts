import { afterAll, beforeAll } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Server } from '../../integration/testbed/server.ts';
import { eventually } from '../lib/shoal-node.ts';
import type { SharedServers } from './cluster.ts';

export const limitMs = 90_000;

/** Answers HTTP on port 80 with its node's name. */
const serve = 'mkdir -p /www; hostname >/www/index.html; exec httpd -f -h /www';

/**
 * Starts the global service `name` on a new overlay network of the same name.
 * @param options further options of `service create`
 */
export async function startApp(
  { bed }: SharedServers,
  name: string,
  options: string,
): Promise<void> {
  await Promise.all(bed.all.map((server) => loadBusyboxImage(server.engineSocket)));
  await bed.server(1).must(
    `docker -H unix:///run/shoal.sock network create -d overlay ${name}
       shoal service create -q --name ${name} --mode global --network ${name} --hostname '{{.Node.Hostname}}' \
         --stop-signal KILL ${options} --entrypoint sh ${busyboxImage} -c "$1"`,
    serve,
  );
}

/** Registers hooks that run the service of `startApp` during a `describe` block. */
export function sampleApp(servers: SharedServers, name: string, options: string): void {
  beforeAll(() => startApp(servers, name, options), limitMs);
  afterAll(async () => {
    await servers.bed.server(1).must(`shoal service rm ${name}`);
  });
}

/** Runs a script in the server's task of the service `name`. @returns its output; undefined when it fails */
export async function inTask(
  server: Server,
  name: string,
  script: string,
): Promise<string | undefined> {
  const task = `$(docker ps -q -f label=com.docker.swarm.service.name=${name})`;
  const { code, stdout } = await server.sh(`docker exec ${task} sh -ec "$1"`, script);
  return code === 0 ? stdout : undefined;
}

/** Waits until `script` succeeds on the server. */
export async function until(server: Server, script: string): Promise<void> {
  const look = async (): Promise<true | undefined> =>
    (await server.sh(script)).code === 0 || undefined;
  await eventually(`${server.name}: ${script}`, look, limitMs);
}

/** A script that succeeds when 40 requests to `url` all do, and reach the tasks of all three servers. */
export function reachesAll(url: string): string {
  return `test "$(for i in $(seq 40); do timeout 3 busybox wget -qO- ${url} || { echo failed; break; }; done | sort -u | tr -d '\\n')" = s1s2s3`;
}
