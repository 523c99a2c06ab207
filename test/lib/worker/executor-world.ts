import { isShoalError } from '../../../common/pure/errors.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { newAssignment, newNodeNetwork } from '../../../proto/gen/dispatcher.ts';
import type { Assignment, NodeNetwork } from '../../../proto/gen/dispatcher.ts';
import { newTaskAddress } from '../../../proto/gen/objects.ts';
import { newContainerSpec, newTaskSpec } from '../../../proto/gen/specs.ts';
import type { ContainerSpec } from '../../../proto/gen/specs.ts';
import type { ExecutorEvent } from '../../../worker/executor/contract.ts';
import { DockerExecutor } from '../../../worker/executor/docker/docker-executor.ts';
import type { NodeNetworks } from '../../../worker/network/node-networks.ts';
import { drive } from '../drive.ts';
import { FakeEngine } from '../fakes/engine/fake-engine.ts';
import { fakeWebImage, webImage } from '../fakes/engine/web-image.ts';
import { FakeKernel } from '../fakes/kernel/fake-kernel.ts';
import { KeptLog } from '../fakes/kept-log.ts';
import { plainNetworks } from './plain-networks.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';
import { MemoryFiles } from '../fakes/memory-files.ts';

/** An abort signal that never fires. */
export const signal: AbortSignal = new AbortController().signal;

export const ingress: NodeNetwork = newNodeNetwork({
  id: 'ingress0000000000000000id',
  name: 'ingress',
  subnet: '10.0.0.0/24',
  gateway: '10.0.0.1',
  ingress: true,
});

export function silent(): void {
  // The test ignores progress reports.
}

/** A test setup with one node's Docker executor over a fake engine, on virtual time. */
export interface ExecutorWorld {
  readonly clock: VirtualClock;
  readonly engine: FakeEngine;
  readonly kernel: FakeKernel;
  /**
   * The network manager that `executor` uses. It supports overlay networks once it has probed the
   * host.
   */
  readonly networks: NodeNetworks;
  readonly executor: DockerExecutor;
  /** Creates another executor on the same engine, as a second or restarted daemon would. */
  readonly makeExecutor: (networks?: NodeNetworks, nodeId?: string) => DockerExecutor;
  /** Advances virtual time until `call` settles. */
  readonly run: <T>(call: Promise<T>) => Promise<T>;
  /** Prepares and starts a task. */
  readonly launch: (assignment: Assignment) => Promise<void>;
}

export function makeWorld(): ExecutorWorld {
  const clock = new VirtualClock();
  const engine = new FakeEngine({ clock, random: seededRandom(1), images: [fakeWebImage()] });
  const kernel = new FakeKernel({ engine });
  const newNetworks = (): NodeNetworks => plainNetworks(engine, clock, { commands: kernel });
  const makeExecutor = (networks = newNetworks(), nodeId = 'node1'): DockerExecutor =>
    new DockerExecutor({
      files: new MemoryFiles(),
      engine,
      networks,
      clock,
      random: seededRandom(2),
      log: new KeptLog(),
      nodeId,
      hostname: 'alpha',
    });
  const networks = newNetworks();
  const executor = makeExecutor(networks);
  const run = <T>(call: Promise<T>): Promise<T> => drive(clock, call);
  const launch = async (assignment: Assignment): Promise<void> => {
    await run(executor.prepare(assignment, silent, signal));
    await run(executor.start(assignment, signal));
  };
  return { clock, engine, kernel, networks, executor, makeExecutor, run, launch };
}

export function assignmentOf(
  taskId: string,
  container: Partial<ContainerSpec> = {},
  more: Partial<Assignment> = {},
): Assignment {
  return newAssignment({
    taskId,
    serviceId: 'service1',
    serviceName: 'web',
    slot: 1,
    spec: newTaskSpec({ container: newContainerSpec({ image: webImage, ...container }) }),
    ...more,
  });
}

export function onIngress(taskId: string, address: string): Assignment {
  return assignmentOf(
    taskId,
    {},
    {
      addresses: [newTaskAddress({ networkId: ingress.id, address: `${address}/24` })],
      networks: [ingress],
    },
  );
}

/** Records the executor's events in the background until `stop` is called. */
export function follow(executor: DockerExecutor): {
  readonly seen: ExecutorEvent[];
  stop(): Promise<void>;
} {
  const ending = new AbortController();
  const seen: ExecutorEvent[] = [];
  const reading = (async () => {
    for await (const event of executor.events(ending.signal)) seen.push(event);
  })();
  return {
    seen,
    stop: async () => {
      ending.abort(new Error('test is over'));
      await reading;
    },
  };
}

export async function failureOf(
  call: Promise<unknown>,
): Promise<{ code: string; message: string }> {
  return await call.then(
    () => ({ code: 'none', message: '' }),
    (error: unknown) =>
      isShoalError(error)
        ? { code: error.code, message: error.message }
        : { code: 'not ours', message: String(error) },
  );
}
