/**
 * Follows the logs of `web`, which publishes port 8080, on three managers and a worker, through a follower, also while the
 * leader is killed and restarted. Each line that the tasks wrote must arrive exactly once.
 */
import { beforeAll, expect, test } from 'vitest';

import type { Host } from '../integration/testbed/host.ts';
import type { Swarm } from '../integration/testbed/swarm.ts';
import type { Testbed } from '../integration/testbed/testbed.ts';
import { findDockerClients } from './lib/clients.ts';
import { LogFollower } from './lib/log-follower.ts';
import { eventually } from './lib/shoal-node.ts';

const minuteMs = 60_000;

let bed: Testbed;
let swarm: Swarm;
/** The lines that the tasks have certainly written, and those that they may have written. */
const said: string[] = [];
const perhaps: string[] = [];

/** Makes a task write one log line for each host. */
async function sayEverywhere(): Promise<void> {
  await Promise.all(
    bed.hosts.map(async (host) => {
      let isSaid = false;
      for (let attempt = 0; attempt < 4 && !isSaid; attempt += 1) {
        const word = `word_${host.name}_${String(perhaps.length)}_`;
        perhaps.push(word);
        const answer = await host.curl(`http://127.0.0.1:8080/say?${word}`);
        isSaid = answer !== undefined;
        if (isSaid) said.push(word);
      }
    }),
  );
}

/** Extracts the test's marker words from log output, in order. */
function wordsIn(text: string): readonly string[] {
  return text.match(/word_n\d_\d+_/g) ?? [];
}

/** Asserts that the log output contains every written line exactly once. */
function expectWhole(text: string): void {
  const words = wordsIn(text);
  expect(words.filter((word, at) => words.indexOf(word) !== at)).toEqual([]);
  expect(said.filter((word) => !words.includes(word))).toEqual([]);
  expect(words.filter((word) => !perhaps.includes(word))).toEqual([]);
}

/** Starts following the service's logs through the manager `via`. */
function follow(via: Host): LogFollower {
  const [client] = findDockerClients();
  if (client === undefined) throw new Error('there is no docker command');
  return new LogFollower(client, via.node.socketPath, '-f', 'web');
}

export function logSteps(cluster: () => { bed: Testbed; swarm: Swarm }): void {
  beforeAll(() => {
    ({ bed, swarm } = cluster());
  });

  test(
    'come from connections to the port of each host, none of which fails',
    { timeout: minuteMs },
    async () => {
      for (const host of bed.hosts) {
        const visit = async (): Promise<string | undefined> => {
          const word = `word_${host.name}_${String(perhaps.length)}_`;
          perhaps.push(word);
          return await host.curl(`http://127.0.0.1:8080/say?${word}`);
        };
        await eventually(`the port of ${host.name} answers`, visit);
        for (let time = 0; time < 6; time += 1) expect(await visit()).toBeDefined();
      }
    },
  );

  test('are whole through every manager', { timeout: 2 * minuteMs }, async () => {
    for (let round = 0; round < 3; round += 1) await sayEverywhere();
    expect(new Set(said.map((word) => word.split('_')[1])).size).toBe(4);
    for (const host of swarm.managers)
      expectWhole(await swarm.must(host, 'service', 'logs', 'web'));
  });

  test(
    'go on through a manager that follows, while the leader dies and comes back',
    { timeout: 4 * minuteMs },
    async () => {
      const leader = await swarm.agreedLeader();
      const others = swarm.managers.filter((host) => host !== leader);
      const [via = leader] = others;
      await using logs = follow(via);
      await sayEverywhere();
      await logs.until('what was said', (text) => said.every((word) => text.includes(word)));
      await leader.kill();
      await swarm.agreedLeader(others);
      for (let round = 0; round < 5; round += 1) await sayEverywhere();
      await leader.startDaemon();
      await swarm.settled();
      for (let round = 0; round < 5; round += 1) await sayEverywhere();
      await eventually(
        'all that was said',
        () => Promise.resolve(said.every((word) => logs.text.includes(word)) || undefined),
        minuteMs,
      );
      // One more round of lines gives duplicates time to arrive.
      await sayEverywhere();
      await logs.until('the last words', (text) => said.every((word) => text.includes(word)));
      expectWhole(logs.text);
      for (const host of swarm.managers)
        expectWhole(await swarm.must(host, 'service', 'logs', 'web'));
    },
  );
}
