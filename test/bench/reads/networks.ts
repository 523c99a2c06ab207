// What a real engine and its containers would add to a node's network namespace.
import { spawn } from 'node:child_process';

import { outputOf, runCommand } from '../../e2e/lib/clients.ts';
import type { MemberDaemon } from '../../integration/node/lib/member-daemon.ts';

export const appPort = 8000;

/** Stands in for every routed task, which counts as running only once its port is open. */
const app = `
require('node:http').createServer((_, response) => response.end()).listen(${appPort});
process.stdin.resume().on('end', () => process.exit());`;

/** The command prefix that enters the daemon's network namespace. */
export function insideOf({ pid }: MemberDaemon): readonly string[] {
  return ['nsenter', '-t', String(pid), '-n', '--'];
}

export async function fakeContainerNetworks(
  daemon: MemberDaemon,
  started: AsyncDisposableStack,
): Promise<void> {
  outputOf(await runCommand([...insideOf(daemon), 'sysctl', 'net.ipv4.ip_forward=1'], {}));
  const [program, ...args] = [...insideOf(daemon), process.execPath, '-e', app];
  const server = spawn(program, args, { stdio: ['pipe', 'ignore', 'inherit'] });
  started.defer(() => void server.stdin.end());
  await createBridges(daemon, started);
}

/** Creates the device of each network of the fake engine, because a node reports a missing one as a problem. All ingress addresses lead to the node itself. */
async function createBridges(daemon: MemberDaemon, started: AsyncDisposableStack): Promise<void> {
  const [program, ...args] = [...insideOf(daemon), 'ip', '-force', '-batch', '-'];
  const ip = spawn(program, args, { stdio: ['pipe', 'ignore', 'inherit'] });
  const stopped = new AbortController();
  const filters = { type: ['network'] };
  const events = await daemon.engine.events({ sinceMs: 0, filters }, stopped.signal);
  const devices = new Map<string, string>();
  const follow = async (): Promise<void> => {
    for await (const { Action, Actor } of events) {
      if (Action === 'destroy') ip.stdin.write(`link delete ${devices.get(Actor.ID)}\n`);
      if (Action !== 'create') continue;
      const { name, options, gateway, subnet } = daemon.engine
        .networks()
        .find(({ id }) => id === Actor.ID);
      const device = options['com.docker.network.bridge.name'];
      devices.set(Actor.ID, device);
      ip.stdin.write(`link add ${device} up type bridge\n`);
      ip.stdin.write(`address add ${gateway}/${subnet.split('/')[1]} dev ${device}\n`);
      if (name === 'shoal_ingress') ip.stdin.write(`route add local ${subnet} dev lo\n`);
    }
  };
  const followed = follow().catch((error: unknown) => {
    if (!stopped.signal.aborted) throw error;
  });
  started.defer(async () => {
    stopped.abort();
    await followed;
    ip.stdin.end();
  });
}
