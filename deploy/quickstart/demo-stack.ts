/** Deploys the demo: web replicas and a counter, with an overlay network and a secret, labelled as the stack `demo`. */
import { randomBytes } from 'node:crypto';

import { demoImage, demoPort } from './demo-image.ts';
import { isFreePort, portsTried, type Settings } from './settings.ts';
import { commandName, say, shoal } from './shoal-command.ts';
import { getJson, member } from './socket-http.ts';

/** Names as `docker stack deploy` would choose them. */
export const demoNames = {
  stack: 'demo',
  web: 'demo_web',
  counter: 'demo_counter',
  network: 'demo_default',
  secret: 'demo_token',
} as const;

/** The demo as it runs now. */
export interface Demo {
  /** The published port of the web service. */
  readonly port: number;
  /** How many different web replicas should answer. */
  readonly replicas: number;
  readonly hasCounter: boolean;
}

const webReplicas = 3;
const preferredPort = 8080;
const counterAlias = 'counter';
const stackLabel = `com.docker.stack.namespace=${demoNames.stack}`;

/**
 * Creates the parts of the demo that are missing. On a node without overlay networks it creates only the web service.
 * @throws if an existing web service cannot answer
 */
export async function ensureDemoStack(settings: Settings): Promise<Demo> {
  const { secret, network, counter } = demoNames;
  if (await isMissing(settings, 'secret', secret)) {
    const token = randomBytes(16).toString('hex');
    await shoal(settings, ['secret', 'create', '--label', stackLabel, secret, '-'], token);
  }
  const problem = await overlayProblem(settings);
  if (problem !== undefined) {
    say(`The demo runs without its counter: ${problem}`);
    return { ...(await ensureWeb(settings, [])), hasCounter: false };
  }
  if (await isMissing(settings, 'network', network)) {
    await shoal(settings, ['network', 'create', '--label', stackLabel, network]);
  }
  if (await isMissing(settings, 'service', counter)) {
    await createService(settings, 'counter', [
      '--network',
      `name=${network},alias=${counterAlias}`,
    ]);
  }
  const flags = ['--network', network, '-e', `COUNTER_HOST=${counterAlias}`];
  return { ...(await ensureWeb(settings, flags)), hasCounter: true };
}

async function isMissing(settings: Settings, kind: string, name: string): Promise<boolean> {
  if ((await getJson(settings.socketPath, `/${kind}s/${name}`)) === undefined) return true;
  say(`The ${kind} "${name}" is there already`);
  return false;
}

/** The daemon's warning that this node cannot run overlay networks, if it gives one. */
async function overlayProblem(settings: Settings): Promise<string | undefined> {
  const warnings = member(await getJson(settings.socketPath, '/info'), 'Swarm', 'Warnings');
  if (!Array.isArray(warnings)) return undefined;
  return warnings.map(String).find((warning) => warning.includes('cannot run overlay networks'));
}

async function ensureWeb(
  settings: Settings,
  networkFlags: readonly string[],
): Promise<Omit<Demo, 'hasCounter'>> {
  const { web } = demoNames;
  if (await isMissing(settings, 'service', web)) {
    const port = await choosePort();
    await createService(settings, 'web', [
      '--replicas',
      String(webReplicas),
      '-p',
      `${String(port)}:${String(demoPort)}`,
      ...networkFlags,
      '-e',
      'NODE_HOSTNAME={{.Node.Hostname}}',
    ]);
    return { port, replicas: webReplicas };
  }
  const service = await getJson(settings.socketPath, `/services/${web}`);
  const port = member(service, 'Endpoint', 'Ports', 0, 'PublishedPort');
  const replicas = member(service, 'Spec', 'Mode', 'Replicated', 'Replicas');
  if (typeof port !== 'number' || typeof replicas !== 'number' || replicas === 0) {
    throw new Error(
      `the service "${web}" has no port or no replicas; remove it first: ${commandName(settings)} service rm ${web}`,
    );
  }
  return { port, replicas: Math.min(replicas, webReplicas) };
}

async function createService(
  settings: Settings,
  tier: 'web' | 'counter',
  flags: readonly string[],
): Promise<void> {
  const name = ['--name', demoNames[tier], '--label', stackLabel];
  const secret = ['--secret', `source=${demoNames.secret},target=token`];
  const replica = ['-e', 'REPLICA={{.Task.Name}}'];
  await shoal(settings, [
    'service',
    'create',
    ...name,
    ...secret,
    ...flags,
    ...replica,
    demoImage,
    tier,
  ]);
}

async function choosePort(): Promise<number> {
  for (let port = preferredPort; port < preferredPort + portsTried; port += 1) {
    if (!(await isFreePort(port))) continue;
    if (port !== preferredPort)
      say(`Port ${String(preferredPort)} is taken; the demo gets ${String(port)}`);
    return port;
  }
  throw new Error(
    `no port from ${String(preferredPort)} to ${String(preferredPort + portsTried)} is free`,
  );
}
