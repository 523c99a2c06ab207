/** Deploys demo/compose.yaml. */
import { randomBytes } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { isFreePort, portsTried, type Settings } from './settings.ts';
import { say, shoal, typedPath } from './shoal-command.ts';
import { getJson, member } from './socket-http.ts';

/** The demo as it runs now. */
export interface Demo {
  /** The published port of the web service. */
  readonly port: number;
  readonly replicas: number;
  readonly hasCounter: boolean;
}

const preferredPort = 8080;

/** On a node without overlay networks it deploys only the web service. */
export async function deployDemo(settings: Settings): Promise<Demo> {
  const envFile = join(settings.dataRoot, 'demo.env');
  if (!existsSync(envFile)) {
    const token = randomBytes(16).toString('hex');
    // Without a value here, a deploy would ask once the shell no longer sets DEMO_WORD.
    const text = `DEMO_PORT=${await choosePort()}\nDEMO_TOKEN=${token}\nDEMO_WORD=visit\n`;
    writeFileSync(envFile, text, { mode: 0o600 });
  }
  const problem = await overlayProblem(settings);
  const hasCounter = problem === undefined;
  if (!hasCounter) say(`The demo runs without its counter: ${problem}`);
  const files = ['compose.yaml', ...(hasCounter ? [] : ['compose.web-only.yaml'])];
  const flags = files.flatMap((file) => ['-f', typedPath(join(import.meta.dirname, 'demo', file))]);
  await shoal(settings, ['deploy', ...flags, '--env-file', envFile]);
  const web = await getJson(settings.socketPath, '/services/demo_web');
  return {
    port: Number(member(web, 'Endpoint', 'Ports', 0, 'PublishedPort')),
    replicas: Number(member(web, 'Spec', 'Mode', 'Replicated', 'Replicas') ?? 1),
    hasCounter,
  };
}

/** The daemon's warning that this node cannot run overlay networks, if it gives one. */
async function overlayProblem(settings: Settings): Promise<string | undefined> {
  const warnings = member(await getJson(settings.socketPath, '/info'), 'Swarm', 'Warnings');
  if (!Array.isArray(warnings)) return undefined;
  return warnings.map(String).find((warning) => warning.includes('cannot run overlay networks'));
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
