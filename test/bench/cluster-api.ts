// Operates a cluster through the API that swarm mode and Shoal share. A client process for each call would load the machine.
import { setTimeout as sleep } from 'node:timers/promises';

import { callSocket, member } from '../../deploy/quickstart/socket-http.ts';
import { inTurns } from '../lib/in-turns.ts';

const joinTurns = 4;
const joinAttempts = 5;
const pollMs = 500;
const pollLimitMs = 300_000;

export interface ApiNode {
  readonly socketPath: string;
  readonly address: string;
}

/** Returns the JSON answer. @throws unless the call succeeds */
export async function callApi(
  socketPath: string,
  method: string,
  path: string,
  json?: unknown,
): Promise<unknown> {
  const { status, text } = await callSocket({
    socketPath,
    method,
    path: `/v1.41${path}`,
    limitMs: 120_000,
    ...(json === undefined ? {} : { body: Buffer.from(JSON.stringify(json)) }),
  });
  if (status >= 300) throw new Error(`${socketPath}: ${method} ${path}: ${text}`);
  return text === '' ? undefined : (JSON.parse(text) as unknown);
}

export async function listOf(socketPath: string, path: string): Promise<readonly unknown[]> {
  return (await callApi(socketPath, 'GET', path)) as unknown[];
}

/** Prints a line at once, with the age of this process. Vitest holds back what `console.log` prints. */
export function progress(text: string): void {
  process.stdout.write(`[${process.uptime().toFixed(0).padStart(4)} s] ${text}\n`);
}

/** Polls until `count` returns `wanted`, and prints the progress. A busy manager may fail a poll. */
export async function untilCount(
  what: string,
  wanted: number,
  count: () => Promise<number>,
): Promise<void> {
  const endMs = performance.now() + pollLimitMs;
  for (let poll = 1; ; poll += 1) {
    const seen = await count().catch(String);
    const text = `${what}: ${String(seen)} of ${String(wanted)}`;
    if (seen === wanted || poll % 10 === 0) progress(text);
    if (seen === wanted) return;
    if (performance.now() > endMs) throw new Error(`not in time: ${text}`);
    await sleep(pollMs);
  }
}

/** The host names of nodes, by node id. */
export type NodeNames = ReadonlyMap<unknown, unknown>;

/**
 * Forms a cluster whose first `managers` nodes are managers, and waits until all nodes are ready.
 * @returns these nodes, without the entries that a failed join has left in the node list
 */
export async function formCluster(nodes: readonly ApiNode[], managers: number): Promise<NodeNames> {
  const [first] = nodes;
  if (first === undefined) throw new Error('a cluster needs a node');
  const addresses = (node: ApiNode): object => ({
    ListenAddr: '0.0.0.0:2377',
    AdvertiseAddr: node.address,
  });
  await callApi(first.socketPath, 'POST', '/swarm/init', addresses(first));
  const tokens = member(await callApi(first.socketPath, 'GET', '/swarm'), 'JoinTokens');
  const joinAs = (role: string) => async (node: ApiNode) => {
    await join(node, {
      ...addresses(node),
      RemoteAddrs: [`${first.address}:2377`],
      JoinToken: member(tokens, role),
    });
    const number = nodes.indexOf(node) + 1;
    if (number % 10 === 0) progress(`node ${String(number)} has joined`);
  };
  await inTurns(nodes.slice(1, managers), 1, joinAs('Manager'));
  await inTurns(nodes.slice(managers), joinTurns, joinAs('Worker'));
  let names: NodeNames = new Map();
  await untilCount('nodes ready', nodes.length, async () => {
    names = await readyNodes(first.socketPath);
    return names.size;
  });
  return names;
}

/** Joins are not measured, so one that misses its deadline on a busy machine is repeated. */
async function join(node: ApiNode, request: object): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await callApi(node.socketPath, 'POST', '/swarm/join', request);
      return;
    } catch (error) {
      if (attempt === joinAttempts || !String(error).includes('deadline')) throw error;
      progress(`repeating a join: ${String(error)}`);
    }
  }
}

export async function readyNodes(socketPath: string): Promise<NodeNames> {
  const nodes = await listOf(socketPath, '/nodes');
  const ready = nodes.filter((node) => member(node, 'Status', 'State') === 'ready');
  return new Map(
    ready.map((node) => [member(node, 'ID'), member(node, 'Description', 'Hostname')]),
  );
}

export async function runningTasks(socketPath: string): Promise<number> {
  const services = await listOf(socketPath, '/services?status=true');
  const counts = services.map((one) => Number(member(one, 'ServiceStatus', 'RunningTasks')));
  return counts.reduce((sum, count) => sum + count, 0);
}

/** The leader's host name. */
export async function leaderName(socketPath: string): Promise<unknown> {
  const nodes = await listOf(socketPath, '/nodes');
  const leader = nodes.find((node) => member(node, 'ManagerStatus', 'Leader') === true);
  return member(leader, 'Description', 'Hostname');
}
