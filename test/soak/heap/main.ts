/**
 * `main.ts PID [SNAPSHOT]` collects the garbage of a Node.js process in this network namespace, and prints the MiB that its main and
 * consensus threads then hold. It uses the inspector, which SIGUSR1 opens.
 */
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

const [pid = '', snapshotPath = ''] = process.argv.slice(2);
const v8 = "process.getBuiltinModule('node:v8')";
/** Objects and buffers. Machine code and bytecode are left out: they grow for hours as functions become hot, up to the program's size. */
const heldMebibytes = `${v8}.getHeapSpaceStatistics()
  .filter((space) => !/code|trusted/.test(space.space_name))
  .reduce((sum, space) => sum + space.space_used_size, process.memoryUsage().arrayBuffers) / 2 ** 20`;

/** The caller's timeout ends the wait. */
async function socketUrl(): Promise<string> {
  for (;;) {
    const response = await fetch('http://127.0.0.1:9229/json/list').catch(() => undefined);
    if (response !== undefined) return (await response.json())[0].webSocketDebuggerUrl;
    await sleep(50);
  }
}

if (!(Number(pid) > 1)) throw new Error(`not a process id: ${pid}`);
process.kill(Number(pid), 'SIGUSR1');
const socket = new WebSocket(await socketUrl());
const responses = new EventEmitter();
let consensusSession: string | undefined;
let lastId = 0;

function receive(text: string): void {
  const { id, method, params, result } = JSON.parse(text);
  if (id !== undefined) responses.emit(String(id), result);
  if (method === 'NodeWorker.receivedMessageFromWorker') receive(params.message);
  if (method === 'NodeWorker.attachedToWorker' && params.workerInfo.url.includes('consensus'))
    consensusSession = params.sessionId;
}

/** Calls the main thread, or the worker thread of `sessionId`. */
async function call(method: string, params: object, sessionId?: string) {
  lastId += 1;
  const response = once(responses, String(lastId));
  const message = JSON.stringify({ id: lastId, method, params });
  if (sessionId === undefined) socket.send(message);
  else await call('NodeWorker.sendMessageToWorker', { sessionId, message });
  return (await response)[0];
}

async function evaluate(expression: string, sessionId?: string): Promise<unknown> {
  const { result, exceptionDetails } = await call('Runtime.evaluate', { expression }, sessionId);
  if (exceptionDetails !== undefined) throw new Error(result.description);
  return result.value;
}

async function measure(sessionId?: string): Promise<unknown> {
  // The second collection frees what the finalizers of the first have released.
  for (let count = 0; count < 2; count += 1)
    await call('HeapProfiler.collectGarbage', {}, sessionId);
  return await evaluate(heldMebibytes, sessionId);
}

socket.addEventListener('message', ({ data }) => receive(String(data)));
await once(socket, 'open');
try {
  if ((await evaluate('process.pid')) !== Number(pid))
    throw new Error("another process has the inspector's port");
  await call('NodeWorker.enable', { waitForDebuggerOnStart: false });
  const main = await measure();
  const consensus = consensusSession && (await measure(consensusSession));
  await call('NodeWorker.disable', {});
  if (snapshotPath !== '')
    await evaluate(`${v8}.writeHeapSnapshot(${JSON.stringify(snapshotPath)})`);
  console.log(JSON.stringify({ main, consensus }));
} finally {
  // The daemon and the proxy share the port. Closing the inspector also ends this connection.
  void evaluate("void setTimeout(process.getBuiltinModule('node:inspector').close, 10)");
}
