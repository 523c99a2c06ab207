import { expect } from 'vitest';

import type { MemberDaemon } from '../integration/node/lib/member-daemon.ts';

/** Creates services in 100 stacks, each with ten tasks that no node can run. @returns the tasks, once all are pending */
export async function createPendingServices(daemon: MemberDaemon, services: number) {
  const create = (number) =>
    daemon.ask('POST', '/services/create', {
      Name: `stack${number % 100}_service${number}`,
      Labels: { 'com.docker.stack.namespace': `stack${number % 100}` },
      Mode: { Replicated: { Replicas: 10 } },
      TaskTemplate: {
        ContainerSpec: { Image: 'registry.example/web:1' },
        Placement: { Constraints: ['node.labels.nowhere==true'] },
      },
    });
  for (let first = 0; first < services; first += 50)
    await Promise.all(Array.from({ length: 50 }, (_, index) => create(first + index)));
  const summary = async () => (await daemon.ask('GET', '/shoal/summary')).json;
  await daemon.until('every task is pending', async () =>
    (await summary()).Services.every((each) => each.Error !== undefined),
  );
  const { json: tasks } = await daemon.ask('GET', '/tasks');
  expect(tasks).toHaveLength(services * 10);
  return tasks;
}
