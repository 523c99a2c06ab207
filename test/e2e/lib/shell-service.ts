import { dirname, join } from 'node:path';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { findDockerClients, runCommand, type CommandResult } from './clients.ts';
import { eventually, shoalProgram } from './shoal-node.ts';

const [client] = findDockerClients();

/** Creates the service `name` with one task on `host`, which prints `up` and has a shell. Waits until `manager` sees it run. */
export async function startShellService(
  manager: Host,
  host: Host,
  name: string,
  ...flags: readonly string[]
): Promise<void> {
  await loadBusyboxImage(host.engine.socketPath);
  const fixed = `--detach --no-resolve-image --stop-signal KILL --name ${name} --constraint node.hostname==${host.name}`;
  const script = 'echo up; exec sleep 3600';
  await manager.mustDocker(
    'service',
    'create',
    ...fixed.split(' '),
    ...flags,
    busyboxImage,
    'sh',
    '-c',
    script,
  );
  await eventually(`${name} runs`, async () => {
    const state = await manager.mustDocker('service', 'ps', '--format', '{{.CurrentState}}', name);
    return state.startsWith('Running') ? state : undefined;
  });
}

/** The environment of a shell in which `docker` and `shoal` talk to the daemon of `host`. */
export function clientEnvironment(host: Host): Readonly<Record<string, string>> {
  const socket = `unix://${host.node.socketPath}`;
  const folders = [client?.program ?? '', shoalProgram].map((program) => dirname(program));
  return {
    DOCKER_HOST: socket,
    DOCKER_CONFIG: join(host.node.directory, 'docker-config'),
    SHOAL_HOST: socket,
    SHELL: '/bin/sh',
    PATH: [...folders, process.env['PATH']].join(':'),
  };
}

/** Runs a shell line in the directory of `host`, with `clientEnvironment`. */
export async function runLine(host: Host, line: string): Promise<CommandResult> {
  return await runCommand(
    ['sh', '-ec', `cd "$0"; ${line}`, host.node.directory],
    clientEnvironment(host),
  );
}
