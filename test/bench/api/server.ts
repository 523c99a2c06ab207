/**
 * Serves `POST /services/create` on a unix socket, either as a manager whose proposals commit at
 * once or as a bare `node:http` server.
 *
 * Arguments: `manager` or `bare`, then the socket path. Prints a line when it listens.
 */
import { createServer } from 'node:http';

import { NodeClock } from '../../../common/platform/clock.ts';
import { newId } from '../../../common/pure/ids.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { ControlApi } from '../../../manager/controlapi/control-api.ts';
import { encodeSet } from '../../../manager/proposer/encode-set.ts';
import { Outbox } from '../../../manager/proposer/outbox.ts';
import type { ProposerPort, SetOutcome, SetRequest } from '../../../manager/proposer/port.ts';
import { Store } from '../../../manager/store/store.ts';
import { EngineSocket } from '../../../node/httpapi/adapter/engine-http.ts';
import { ApiServer } from '../../../node/httpapi/adapter/server.ts';
import { createApi } from '../../../node/httpapi/api.ts';
import { productInfo, silentLog } from '../../lib/api-fixture.ts';
import { noLogs } from '../../lib/manager/control-rig.ts';
import { FakeNodeControl } from '../../lib/fakes/fake-cluster.ts';
import { noCa } from '../../lib/fakes/no-signer.ts';

/**
 * A proposer that encodes each change set and reports it as committed at the end of the event-loop
 * iteration.
 */
class YesProposer implements ProposerPort {
  readonly view = new Store().view;
  readonly #outbox = new Outbox();

  async submit(set: SetRequest, signal: AbortSignal): Promise<SetOutcome> {
    const encoded = encodeSet(set, 1);
    if (encoded.kind === 'refused') return encoded;
    const { id, term, ops } = set;
    const waiting = { id, term, bytes: encoded.bytes, ops: ops.length, sinceMs: 0 };
    const { outcome } = this.#outbox.add(waiting);
    queueMicrotask(() => {
      for (const queued of this.#outbox.nextBatch(0, Infinity)) {
        this.#outbox.settle(queued.id, { kind: 'done', revision: 1 });
      }
    });
    return await awaitSignal(outcome, signal);
  }

  async barrier(): Promise<void> {}
}

async function listenAsManager(path: string): Promise<void> {
  const [random, traceIds] = [seededRandom(1), seededRandom(2)];
  const proposer = new YesProposer();
  const cluster = new ControlApi({
    ca: noCa,
    proposer,
    logs: noLogs,
    leaderNodeId: () => '',
    isReachable: () => true,
    canGo: () => true,
    newSetId: () => newId(random),
    newServiceId: () => newId(random),
  });
  const control = FakeNodeControl.manager();
  control.cluster = () => cluster;
  const engine = new EngineSocket('/nowhere');
  const parts = { control, engine, clock: new NodeClock(), log: silentLog, random };
  const handler = createApi({ ...parts, product: productInfo });
  const traceId = (): string => traceIds.u32().toString(16);
  await new ApiServer({ handler, engine, log: silentLog, traceId }).listen(path);
}

async function listenBare(path: string): Promise<void> {
  const server = createServer((request, response) => {
    const pieces: Buffer[] = [];
    request.on('data', (piece: Buffer) => pieces.push(piece));
    request.on('end', () => {
      const { Name } = JSON.parse(Buffer.concat(pieces).toString()) as { Name: string };
      const body = JSON.stringify({ ID: Name, Warnings: null });
      const type = { 'content-type': 'application/json' };
      response.writeHead(201, { ...type, 'content-length': Buffer.byteLength(body) });
      response.end(body);
    });
  });
  await new Promise<void>((resolve) => server.listen(path, resolve));
}

const [kind, path = ''] = process.argv.slice(2);
await (kind === 'bare' ? listenBare(path) : listenAsManager(path));
console.log('listening');
