import { readFile } from 'node:fs/promises';

import { callSocket, member } from '../../../deploy/quickstart/socket-http.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { shoalSwarm, swarmMode, type SwarmKind } from '../../integration/testbed/swarm.ts';
import type { NodeNames } from '../cluster-api.ts';
import { logEntries, logged, type LogEntry } from '../daemon-log.ts';
import type { Part } from './host-cost.ts';

/** An orchestrator, and where it records its false alarms. */
export interface Contender {
  readonly kind: SwarmKind;
  /** The process that does the orchestrator's work. */
  readonly part: Part;
  /** Starts what it needs beside the engine. */
  start(host: Host): Promise<void>;
  nodesMarkedDown(hosts: readonly Host[], names: NodeNames): Promise<number>;
  sessionsLost(hosts: readonly Host[]): Promise<number>;
}

export const shoal: Contender = {
  kind: shoalSwarm,
  part: 'daemon',
  start: ({ node }) => node.start({ '--log-level': 'info' }, 'socket'),
  nodesMarkedDown: async (hosts, names) =>
    (await entriesOf(hosts, logged.nodeDown)).filter(({ nodeId }) => names.has(nodeId)).length,
  sessionsLost: async (hosts) => (await entriesOf(hosts, logged.sessionLost)).length,
};

export const dockerSwarm: Contender = {
  kind: swarmMode,
  part: 'dockerd',
  start: () => Promise.resolve(),
  // The engine logs this only at debug level, but keeps its last 256 events.
  async nodesMarkedDown([manager], names) {
    const { status, text } = await callSocket({
      socketPath: manager.engine.socketPath,
      method: 'GET',
      path: `/v1.41/events?since=1&until=${String(Date.now() / 1000)}`,
      limitMs: 30_000,
    });
    if (status !== 200) throw new Error(`GET /events: ${text}`);
    const events = text
      .split('\n')
      .filter(Boolean)
      .map((line): unknown => JSON.parse(line));
    return events.filter(
      (event) =>
        names.has(member(event, 'Actor', 'ID')) &&
        member(event, 'Actor', 'Attributes', 'state.new') === 'down',
    ).length;
  },
  async sessionsLost(hosts) {
    const logs = await Promise.all(hosts.map(({ engine }) => readFile(engine.logPath, 'utf8')));
    return logs.join('').split('agent: session failed').length - 1;
  },
};

async function entriesOf(hosts: readonly Host[], message: string): Promise<readonly LogEntry[]> {
  const paths = hosts.map(({ node }) => node.logPath);
  return await logEntries(paths, message);
}
