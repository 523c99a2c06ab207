import { parentPort, workerData } from 'node:worker_threads';
import { NodeClock } from '../../../common/platform/clock.ts';
import { NodeDisk } from '../../../common/platform/disk.ts';
import { NodeEntropy } from '../../../common/platform/entropy.ts';
import { preferThisThread } from '../../../common/platform/thread-priority.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { invariant } from '../../../common/pure/invariant.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { ConsensusDriver } from '../driver.ts';
import { noPeers, type Peers } from '../peers.ts';
import { MessageBatch } from './message-batch.ts';
import { NodeLogCipher } from './node-cipher.ts';
import { GrpcTransport } from '../transport/transport.ts';
import { isThreadConfig, type ThreadConfig } from './thread-config.ts';
import type { FromConsensus, ToConsensus } from '../port.ts';

/**
 * Entry point of the consensus thread. It wires the driver to the disk, the peers and the main
 * thread.
 */
async function main(): Promise<void> {
  const port = parentPort;
  invariant(port !== null, 'runs as a thread only');
  const config: unknown = workerData;
  invariant(isThreadConfig(config), 'the thread is given its configuration');
  // Raise this thread's priority: followers treat a late leader as dead, however busy its main
  // thread or garbage collector is.
  preferThisThread();
  const batch = new MessageBatch<FromConsensus>('moves', (messages, transfer) => {
    port.postMessage(messages, transfer);
  });
  const transport = newTransport(config);
  const { recover } = config.options;
  if (!recover && !(await listen(transport, batch))) {
    batch.flush();
    port.close();
    return;
  }
  const hasLog = Promise.withResolvers<boolean>();
  const driver = newDriver(config, transport ?? noPeers, (message) => {
    batch.add(message);
    if (message.kind === 'members') hasLog.resolve(true);
    if (message.kind === 'failed') hasLog.resolve(false);
  });
  transport?.attach(driver);
  port.on('message', (messages: readonly ToConsensus[]) => {
    for (const message of messages) driver.post(message);
  });
  const running = driver.run();
  // In a forced recovery, listen only after the log is rewritten: peers that learn of the new
  // incarnation stop serving.
  if (recover && (await hasLog.promise) && !(await listen(transport, batch)))
    driver.post({ kind: 'stop' });
  await running;
  await transport?.[Symbol.asyncDispose]();
  batch.flush();
  port.close();
}

/**
 * Starts the Raft listener. On failure it reports the error to the main thread and returns false.
 */
async function listen(
  transport: GrpcTransport | undefined,
  batch: MessageBatch<FromConsensus>,
): Promise<boolean> {
  try {
    await transport?.listen();
    return true;
  } catch (error) {
    batch.add({ kind: 'failed', code: 'unavailable', message: textOf(error) });
    return false;
  }
}

function newTransport({ transport }: ThreadConfig): GrpcTransport | undefined {
  if (transport === undefined) return undefined;
  const seed = Buffer.from(new NodeEntropy().bytes(6)).readUIntBE(0, 6);
  return new GrpcTransport(transport, seededRandom(seed));
}

function newDriver(
  { options, dataKey }: ThreadConfig,
  peers: Peers,
  emit: (message: FromConsensus) => void,
): ConsensusDriver {
  const cipher = new NodeLogCipher(dataKey);
  dataKey.fill(0);
  const ports = {
    disk: new NodeDisk(),
    entropy: new NodeEntropy(),
    clock: new NodeClock(),
    cipher,
    peers,
  };
  return new ConsensusDriver(options, ports, emit);
}

function textOf(error: unknown): string {
  if (!isShoalError(error)) return String(error);
  const { address } = error.fields;
  return address === undefined ? error.message : `${error.message} (${address})`;
}

await main();
