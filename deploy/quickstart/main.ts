/**
 * The second half of start.sh and stop.sh, once the packages and the engine are ready: `main.ts
 * start` and `main.ts stop`.
 *
 * It drives the daemon through the `shoal` command, as a user would, and prints each command.
 */
import { existsSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

import { defaultManagerPort } from '../../common/pure/net/node-address.ts';
import { daemonPid, isDaemonUp, startDaemon, stopDaemon } from './daemon.ts';
import { printDashboard, recordApiAddress } from './dashboard.ts';
import { buildDemoImage, demoImage, hasDemoImage, removeDemoFiles } from './demo-image.ts';
import { type Demo, deployDemo } from './demo-stack.ts';
import {
  advertiseAddress,
  isFreePort,
  portsTried,
  readSettings,
  type Settings,
} from './settings.ts';
import { commandName, say, shoal } from './shoal-command.ts';
import { getJson, member } from './socket-http.ts';

const answerLimitMs = 60_000;

async function start(settings: Settings): Promise<void> {
  await ensureDaemon(settings);
  await ensureSwarm(settings);
  if (!(await hasDemoImage(settings.engineSocket))) {
    say(`Building the image ${demoImage} from this machine's Node, without a registry`);
    await buildDemoImage(settings.engineSocket);
  }
  await shoal(settings, ['push', demoImage]);
  const demo = await deployDemo(settings);
  const seen = await awaitAnswers(demo);
  say('', `The demo answers at http://localhost:${String(demo.port)}. Its replicas say:`, '');
  say(...seen.map((line) => `    ${line}`));
  if (demo.hasCounter) {
    say(
      '',
      'Each replica found the counter by its name on an overlay network, and sent it the token',
      'from a secret. The counter keeps its count in a volume.',
    );
  }
  printDashboard(settings);
  printNext(settings, demo);
}

async function ensureDaemon(settings: Settings): Promise<void> {
  if (await isDaemonUp(settings)) {
    say(`The daemon already runs and answers at ${settings.socketPath}`);
    return;
  }
  await startDaemon(settings);
  recordApiAddress(settings);
  say(
    `Started the daemon in the background (pid ${String(daemonPid(settings) ?? '?')}): it answers at ` +
      `${settings.socketPath}, its log is ${settings.logPath}`,
  );
}

async function ensureSwarm(settings: Settings): Promise<void> {
  const deadlineMs = performance.now() + answerLimitMs;
  for (;;) {
    const swarm = member(await getJson(settings.socketPath, '/info'), 'Swarm');
    const state = String(member(swarm, 'LocalNodeState'));
    if (state === 'active') return;
    if (state === 'inactive') {
      await shoal(settings, [
        'init',
        // The demo has one node, so no traffic passes between nodes.
        '--no-encrypt',
        '--advertise-addr',
        advertiseAddress(),
        ...(await listenFlags()),
      ]);
      return;
    }
    if (state !== 'pending' || performance.now() > deadlineMs) {
      throw new Error(
        `the swarm of this node is in state "${state}": ${String(member(swarm, 'Error'))}`,
      );
    }
    await sleep(200);
  }
}

/**
 * Returns the `--listen-addr` flag for `init` if the default manager ports are taken, for example
 * by Docker's own swarm. Otherwise no flags.
 */
async function listenFlags(): Promise<readonly string[]> {
  for (let port = defaultManagerPort; port < defaultManagerPort + portsTried; port += 2) {
    if (!(await isFreePort(port)) || !(await isFreePort(port + 1))) continue;
    return port === defaultManagerPort ? [] : ['--listen-addr', `0.0.0.0:${String(port)}`];
  }
  throw new Error(`no two ports from ${String(defaultManagerPort)} on are free for the manager`);
}

/** Sends requests until each replica has answered with success. @returns one answer of each */
async function awaitAnswers({ port, replicas }: Demo): Promise<readonly string[]> {
  const byReplica = new Map<string, string>();
  const deadlineMs = performance.now() + answerLimitMs;
  let problem: unknown;
  while (byReplica.size < replicas && performance.now() < deadlineMs) {
    try {
      const answer = await fetch(`http://127.0.0.1:${String(port)}/`, {
        signal: AbortSignal.timeout(5_000),
      });
      const line = (await answer.text()).trim();
      if (!answer.ok) throw new Error(line);
      byReplica.set(line.split(' ', 1)[0] ?? '', line);
    } catch (error) {
      problem = error;
      await sleep(100);
    }
  }
  if (byReplica.size === 0) {
    throw new Error(`the demo does not work on port ${String(port)}`, { cause: problem });
  }
  return [...byReplica.values()].toSorted();
}

async function stop(settings: Settings): Promise<void> {
  if (!existsSync(settings.dataRoot)) {
    say(`There is no data root ${settings.dataRoot}: nothing to stop`);
    return;
  }
  if (!(await isDaemonUp(settings))) {
    if (daemonPid(settings) !== undefined)
      throw new Error('the daemon runs and does not answer; try again in a moment');
    // Start the daemon first: only it can remove its swarm's containers and networks from the
    // engine.
    await startDaemon(settings);
  }
  const info = await getJson(settings.socketPath, '/info');
  if (member(info, 'Swarm', 'LocalNodeState') !== 'inactive')
    await shoal(settings, ['leave', '--force']);
  await stopDaemon(settings);
  for (const reason of await removeDemoFiles(settings.engineSocket))
    say(`The engine keeps a part of the demo: ${reason}`);
  rmSync(settings.dataRoot, { recursive: true, force: true });
  say(`Stopped the daemon and removed ${settings.dataRoot}`);
}

function printNext(settings: Settings, { port, hasCounter }: Demo): void {
  const command = commandName(settings);
  const url = `http://localhost:${String(port)}`;
  const withCounter: readonly (readonly [string, string])[] = [
    ['DEMO_WORD=guest npm start', 'a new release replaces the counter; its count stays'],
    [`${command} stack rollback demo`, 'back to the release before'],
  ];
  const lines: readonly (readonly [string, string])[] = [
    [`curl ${url}`, 'a few times: the replicas take turns'],
    [`${command} stack ps demo`, 'the tasks, what they do, and what they did before'],
    [`${command} service scale demo_web=6`, 'more of them, or fewer'],
    [`curl ${url}/exit`, 'one replica ends; another takes its place'],
    ...(hasCounter ? withCounter : []),
    [
      `kill -9 ${String(daemonPid(settings) ?? 'PID')}; curl ${url}`,
      'the demo answers without the daemon; npm start restarts that',
    ],
    [`${command} join-token worker`, 'what another machine needs to join'],
    [`${command} status`, 'all of it on one page'],
    [
      `docker -H unix://${settings.socketPath} stack services demo`,
      "Docker's own client works, too",
    ],
    ['npm run stop', 'removes the demo, the swarm and the daemon'],
  ];
  const width = Math.max(...lines.map(([text]) => text.length));
  say('', `Try next, on ${hostname()}:`, '');
  say(...lines.map(([text, why]) => `    ${text.padEnd(width)}   # ${why}`), '');
}

async function main(verb: string | undefined): Promise<number> {
  try {
    const settings = await readSettings(process.env);
    if (verb === 'stop') await stop(settings);
    else await start(settings);
    return 0;
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const cause =
      error instanceof Error && error.cause instanceof Error ? `: ${error.cause.message}` : '';
    process.stderr.write(`\n*** ${reason}${cause}\n`);
    return 1;
  }
}

process.exitCode = await main(process.argv[2]);
