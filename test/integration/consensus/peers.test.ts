// Tests the Raft transport over real sockets with a removed member, an impostor, garbage, a renewed
// certificate, a moved or dead process, and a snapshot. Only valid messages of members are
// delivered.
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { connect as connectTcp } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls, type SecureContext } from 'node:tls';
import {
  ChannelCredentials,
  Client,
  status,
  type ClientWritableStream,
  type StatusObject,
} from '@grpc/grpc-js';
import { afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { secureContextOf, type NodeCredentials } from '../../../common/platform/tls/credentials.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { NodeEntropy } from '../../../common/platform/entropy.ts';
import { limits } from '../../../common/pure/limits.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { toWire } from '../../../manager/consensus/peer-codec.ts';
import {
  messagesMethod,
  raftChannelOptions,
} from '../../../manager/consensus/transport/raft-service.ts';
import { GrpcTransport } from '../../../manager/consensus/transport/transport.ts';
import { message, type Message } from '../../../manager/raft/message.ts';
import {
  encodePeerFrame,
  newPeerFrame,
  newPeerHello,
  type PeerAnswer,
  type PeerHello,
} from '../../../proto/gen/raft.ts';
import { paddedId, TestAuthority } from '../../lib/certificates.ts';
import {
  maxPeerQueueBytes,
  maxPeerQueueMessages,
} from '../../../manager/consensus/transport/peer-sender.ts';
import { peerFrameBytesMax } from '../../../manager/consensus/transport/raft-service.ts';
import { maxPeerConnectionsPerAddress } from '../../../manager/consensus/transport/peer-acceptor.ts';
import { Hearer } from './hearer.ts';

const incarnation = 4;

function nodeIdOf(raftId: number): NodeId {
  return paddedId<'node'>(`n${raftId}`);
}

/** Unused loopback addresses: each test gets its own subnet. */
class Places {
  readonly #network: string;

  constructor() {
    const [one = 1, two = 1] = new NodeEntropy().bytes(2);
    this.#network = `127.${1 + (one % 250)}.${1 + (two % 250)}`;
  }

  of(raftId: number): { readonly host: string; readonly port: number; readonly address: string } {
    const host = `${this.#network}.${raftId}`;
    return { host, port: 2378, address: `${host}:2378` };
  }
}

let authority: TestAuthority;
let places: Places;
let hearer: Hearer;
let target: GrpcTransport;

async function issued(raftId: number): Promise<NodeCredentials> {
  return await authority.issue({ raftId, role: 'manager', nodeId: nodeIdOf(raftId) });
}

async function newTransport(
  raftId: number,
  heard: Hearer,
  changes: {
    readonly port?: number;
    readonly incarnation?: number;
  } = {},
): Promise<GrpcTransport> {
  const { host, port, address } = places.of(raftId);
  const transport = new GrpcTransport(
    {
      ...(await issued(raftId)),
      listen: { host, port: changes.port ?? port },
      advertise: changes.port === undefined ? address : `${host}:${changes.port}`,
      nodeId: nodeIdOf(raftId),
      raftId,
      clusterId: authority.clusterId,
      incarnation: changes.incarnation ?? incarnation,
    },
    seededRandom(raftId),
  );
  transport.attach(heard);
  await transport.listen();
  return transport;
}

function peerOf(id: number): { id: number; nodeId: string; address: string } {
  return { id, nodeId: nodeIdOf(id), address: places.of(id).address };
}

beforeAll(async () => {
  authority = await TestAuthority.found();
});

beforeEach(async () => {
  places = new Places();
  hearer = new Hearer();
  target = await newTransport(1, hearer);
});

afterEach(async () => {
  await target[Symbol.asyncDispose]();
});

interface Attempt {
  readonly context: SecureContext;
  readonly hello?: PeerHello;
  readonly messages?: readonly Message[];
  readonly raw?: Uint8Array;
}

interface OpenStream {
  readonly client: Client;
  readonly stream: ClientWritableStream<Uint8Array>;
  /** Resolves when the target member has accepted the stream. */
  readonly taken: Promise<void>;
  readonly ended: Promise<StatusObject>;
}

/** Opens a stream to the target member without sending anything. */
function opened(context: SecureContext): OpenStream {
  const client = new Client(
    places.of(1).address,
    ChannelCredentials.createFromSecureContext(context, { checkServerIdentity: () => undefined }),
    {
      ...raftChannelOptions,
      'grpc.max_send_message_length': -1,
      // Node.js refuses an IP address as the server name.
      'grpc.ssl_target_name_override': 'peer',
    },
  );
  const stream = client.makeClientStreamRequest<Uint8Array, PeerAnswer>(
    messagesMethod.path,
    (bytes) => Buffer.from(bytes),
    messagesMethod.responseDeserialize,
    () => undefined,
  );
  stream.on('error', () => undefined);
  const taken = new Promise<void>((resolve) => {
    stream.on('metadata', () => {
      resolve();
    });
  });
  const ended = new Promise<StatusObject>((resolve) => {
    stream.on('status', resolve);
  });
  return { client, stream, taken, ended };
}

/**
 * Opens a stream to the target member, sends the given hello and messages, and returns how the
 * stream ended.
 */
async function attempted({ context, hello, messages = [], raw }: Attempt): Promise<StatusObject> {
  const { client, stream, ended } = opened(context);
  const wire = messages.flatMap((one) => toWire(one) ?? []);
  stream.write(raw ?? encodePeerFrame(newPeerFrame({ ...(hello && { hello }), messages: wire })));
  stream.end();
  try {
    return await ended;
  } finally {
    client.close();
  }
}

function helloOf(raftId: number, changes: Partial<PeerHello> = {}): PeerHello {
  const { address } = places.of(raftId);
  const speaks = { protocolMin: 1, protocolMax: 2 };
  return newPeerHello({
    raftId,
    nodeId: nodeIdOf(raftId),
    address,
    incarnation,
    ...speaks,
    ...changes,
  });
}

function heartbeat(from: number, to = 1, term = 3): Message {
  return message({ type: 'MsgHeartbeat', from, to, term });
}

async function contextOf(credentials: Promise<NodeCredentials>): Promise<SecureContext> {
  return secureContextOf(await credentials);
}

describe('nothing is heard of one', () => {
  async function expectRefused(attempt: Attempt, code: status, details: RegExp): Promise<void> {
    const ended = await attempted(attempt);
    expect({ code: ended.code, details: ended.details }).toEqual({
      code,
      details: expect.stringMatching(details) as unknown,
    });
    expect(hearer.messages).toEqual([]);
    expect(hearer.snapshots).toEqual([]);
  }

  it('that has the raft id of the listener itself', async () => {
    const context = await contextOf(issued(1));
    const attempt = { context, hello: helloOf(1), messages: [heartbeat(1)] };
    await expectRefused(attempt, status.PERMISSION_DENIED, /another member/);
  });

  it('that was removed, and is told so', async () => {
    target.update([], [2]);
    const context = await contextOf(issued(2));
    const attempt = { context, hello: helloOf(2), messages: [heartbeat(2)] };
    await expectRefused(attempt, status.FAILED_PRECONDITION, /removed/);
  });

  it('that is a clone of a connected member, or is stored as a clone', async () => {
    const context = await contextOf(issued(2));
    const original = helloOf(2, { machineId: 'a', machineBoot: 'a1' });
    const hello = helloOf(2, { machineId: 'b', machineBoot: 'b1' });
    const attempt = { context, hello, messages: [heartbeat(2)] };
    const { client, stream, taken, ended } = opened(context);
    stream.write(encodePeerFrame(newPeerFrame({ hello: original })));
    await taken;
    await expectRefused(attempt, status.FAILED_PRECONDITION, /another machine/);
    target.update([{ ...peerOf(2), clones: ['b'] }], []);
    stream.end();
    expect((await ended).code).toBe(status.OK);
    client.close();
    await expectRefused(attempt, status.FAILED_PRECONDITION, /another machine/);
  });

  it('that speaks in the name of another member, or to another', async () => {
    const context = await contextOf(issued(2));
    for (const forged of [heartbeat(3), heartbeat(2, 5)]) {
      const attempt = { context, hello: helloOf(2), messages: [forged] };
      await expectRefused(attempt, status.PERMISSION_DENIED, /does not match its stream/);
    }
  });

  it('that is a manager of another cluster under the same root', async () => {
    const clusterId = paddedId<'cluster'>('other');
    const wish = { raftId: 2, role: 'manager', nodeId: nodeIdOf(2), clusterId } as const;
    const context = await contextOf(authority.issue(wish));
    const attempt = { context, hello: helloOf(2), messages: [heartbeat(2)] };
    await expectRefused(attempt, status.PERMISSION_DENIED, /only managers of this cluster/);
  });

  it.each([
    ['term', 4],
    ['index', 6],
    ['commit', 8],
  ])('whose %s is more than a number can hold', async (_name, field) => {
    const context = await contextOf(issued(2));
    const hello = encodePeerFrame(newPeerFrame({ hello: helloOf(2) }));
    // An encoded heartbeat from member 2 to member 1, with the tested field set to 2^53.
    const huge = [0x08, 6, 0x10, 1, 0x18, 2, field << 3, ...Array<number>(7).fill(0x80), 0x10];
    const raw = Buffer.concat([hello, Buffer.from([0x12, huge.length, ...huge])]);
    await expectRefused({ context, raw }, status.INTERNAL, /./);
  });

  it('that speaks no version of the protocol in common, and it learns who is to be upgraded', async () => {
    const context = await contextOf(issued(2));
    const hello = helloOf(2, { protocolMin: 3, protocolMax: 3 });
    await expectRefused({ context, hello }, status.FAILED_PRECONDITION, /node that was called/);
    expect(hearer.refusals).toEqual(['self newer']);
  });

  it('of an earlier release, until the stored level is known to be that of the last one', async () => {
    const context = await contextOf(issued(2));
    const hello = helloOf(2, { protocolMin: 1, protocolMax: 1 });
    const attempt = { context, hello, messages: [heartbeat(2)] };
    await expectRefused(attempt, status.FAILED_PRECONDITION, /upgrade this node/);
    target.admitLastRelease();
    expect(await attempted(attempt)).toMatchObject({ code: status.OK });
  });

  it('whose frames come on a connection that it has replaced', async () => {
    const context = await contextOf(issued(2));
    const old = opened(context);
    old.stream.write(encodePeerFrame(newPeerFrame({ hello: helloOf(2) })));
    await old.taken;
    const attempt = { context, hello: helloOf(2), messages: [heartbeat(2)] };
    expect(await attempted(attempt)).toMatchObject({ code: status.OK });
    const again = [heartbeat(2, 1, 9)].flatMap((one) => toWire(one) ?? []);
    old.stream.write(encodePeerFrame(newPeerFrame({ messages: again })));
    expect((await old.ended).details).toMatch(/another stream/);
    old.client.close();
    expect(hearer.messages).toEqual([heartbeat(2)]);
  });

  it('that does not say who it is, or whose certificate runs out', async () => {
    const change = { notAfterMs: Date.now() + 4000 };
    const wish = { raftId: 2, role: 'manager', nodeId: nodeIdOf(2), change } as const;
    const short = opened(await contextOf(authority.issue(wish)));
    short.stream.write(encodePeerFrame(newPeerFrame({ hello: helloOf(2) })));
    const silent = opened(await contextOf(issued(3)));
    expect((await short.ended).details).toMatch(/certificate has expired/);
    expect((await silent.ended).details).toMatch(/timed out waiting for the hello/);
    short.client.close();
    silent.client.close();
  }, 20_000);

  it('that has too many connections', async () => {
    const { host, port } = places.of(1);
    const sockets = Array.from({ length: maxPeerConnectionsPerAddress + 1 }, () =>
      connectTcp(port, host).on('error', () => undefined),
    );
    await hearer.until(() => hearer.refusals.includes('self address'));
    for (const socket of sockets) socket.destroy();
  });

  it('that says what is no frame, or too much at once', async () => {
    const context = await contextOf(issued(2));
    await expectRefused({ context, raw: new Uint8Array(9).fill(0xff) }, status.INTERNAL, /./);
    const raw = new Uint8Array(peerFrameBytesMax + 1);
    await expectRefused({ context, raw }, status.RESOURCE_EXHAUSTED, /./);
    // The target member still accepts a valid stream afterwards.
    const good = { context, hello: helloOf(2), messages: [heartbeat(2)] };
    expect(await attempted(good)).toMatchObject({ code: status.OK });
    expect(hearer.messages).toEqual([heartbeat(2)]);
  });

  it('that knows only TLS 1.2, also after the certificate was renewed', async () => {
    const credentials = await issued(2);
    for (const isRenewed of [false, true]) {
      if (isRenewed) target.renew(await issued(1));
      const { host, port } = places.of(1);
      const { certificatePem: cert, privateKeyPem: key, trustRootPem: ca } = credentials;
      const socket = connectTls({ host, port, cert, key, ca, maxVersion: 'TLSv1.2' });
      const code = await new Promise<unknown>((resolve) => {
        socket.on('error', (error: NodeJS.ErrnoException) => {
          resolve(error.code);
        });
        socket.on('secureConnect', () => {
          resolve('connected');
        });
      });
      socket.destroy();
      expect(code).toBe('ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION');
    }
  });

  it('that speaks no TLS at all', async () => {
    const { host, port } = places.of(1);
    const socket = connectTcp(port, host);
    socket.on('error', () => undefined);
    socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    await new Promise<void>((resolve) => {
      socket.on('close', () => {
        resolve();
      });
      socket.resume();
    });
    expect(hearer.messages).toEqual([]);
  });
});

describe('members', () => {
  it('hear each other, in order, also after their certificates were renewed', async () => {
    const heardByTwo = new Hearer();
    await using two = await newTransport(2, heardByTwo);
    two.update([peerOf(1)], []);
    target.update([peerOf(2)], []);
    for (let term = 1; term <= 500; term += 1) two.send(heartbeat(2, 1, term));
    target.send(heartbeat(1, 2));
    await hearer.until(() => hearer.messages.length === 500);
    await heardByTwo.until(() => heardByTwo.messages.length === 1);
    expect(hearer.messages.map(({ term }) => term)).toEqual(
      Array.from({ length: 500 }, (_, index) => index + 1),
    );
    target.renew(await issued(1));
    two.renew(await issued(2));
    two.send(heartbeat(2, 1, 501));
    await hearer.until(() => hearer.messages.length === 501);
    expect([...hearer.unreachables, ...heardByTwo.unreachables]).toEqual([]);
    expect([...hearer.goneIds, ...heardByTwo.goneIds]).toEqual([]);
  });

  it('a stream of a root that is no longer trusted ends, and one of the new root stays', async () => {
    const next = await TestAuthority.found();
    const trustRootPem = authority.rootPem + next.rootPem;
    const ofNext = (raftId: number) =>
      next.issue({ raftId, role: 'manager', nodeId: nodeIdOf(raftId) });
    target.renew({ ...(await issued(1)), trustRootPem });
    const [old, renewed] = [await issued(2), await ofNext(3)].map((credentials, index) => {
      const open = opened(secureContextOf({ ...credentials, trustRootPem }));
      open.stream.write(encodePeerFrame(newPeerFrame({ hello: helloOf(index + 2) })));
      return open;
    });
    await Promise.all([old.taken, renewed.taken]);
    target.renew(await ofNext(1));
    expect(await old.ended).toMatchObject({ code: status.PERMISSION_DENIED });
    renewed.stream.write(encodePeerFrame(newPeerFrame({ messages: [toWire(heartbeat(3))] })));
    await hearer.until(() => hearer.messages.length === 1);
    renewed.stream.cancel();
    for (const { client } of [old, renewed]) client.close();
  });

  it('a member is dialled again only while it leaves heartbeats unanswered', async () => {
    const heard = new Hearer();
    await using other = await newTransport(2, heard);
    other.update([peerOf(1)], []);
    target.update([peerOf(2)], []);
    const beat = () => target.send(message({ type: 'MsgHeartbeat', from: 1, to: 2, term: 1 }));
    const exchange = async () => {
      beat();
      other.send(message({ type: 'MsgHeartbeatResp', from: 2, to: 1, term: 1 }));
      await sleep(100);
    };
    while (heard.messages.length === 0 || hearer.messages.length === 0) await exchange();
    let connections = 0;
    const count = () => void (connections += 1);
    subscribe('net.server.socket', count);
    onTestFinished(() => void unsubscribe('net.server.socket', count));
    for (let round = 0; round < 25; round += 1) await exchange();
    expect(connections).toBe(0);
    const unanswered = () => {
      beat();
      return connections;
    };
    await expect.poll(unanswered, { timeout: 20_000 }).toBe(1);
    expect([...hearer.goneIds, ...heard.goneIds]).toEqual([]);
  });

  it('a member that nobody has told of is answered where it says that it is', async () => {
    const heardByTwo = new Hearer();
    await using two = await newTransport(2, heardByTwo);
    two.update([peerOf(1)], []);
    two.send(heartbeat(2));
    await hearer.until(() => hearer.messages.length === 1);
    // The main thread still reports the old membership.
    target.update([], []);
    target.send(heartbeat(1, 2));
    await heardByTwo.until(() => heardByTwo.messages.length === 1);
  });

  it('a member that comes back under another address is found there', async () => {
    const before = new Hearer();
    {
      await using two = await newTransport(2, before);
      two.update([peerOf(1)], []);
      target.update([peerOf(2)], []);
      target.send(heartbeat(1, 2));
      await before.until(() => before.messages.length === 1);
    }
    const after = new Hearer();
    await using moved = await newTransport(2, after, { port: 2379 });
    moved.update([peerOf(1)], []);
    moved.send(heartbeat(2));
    await hearer.until(() => hearer.messages.length === 1);
    target.update([peerOf(2)], []);
    target.send(heartbeat(1, 2, 9));
    await after.until(() => after.messages.some(({ term }) => term === 9));
  });

  it('a member that moves while it runs tells everybody, and is found there', async () => {
    const heardByTwo = new Hearer();
    const heardElsewhere = new Hearer();
    await using two = await newTransport(2, heardByTwo);
    two.update([peerOf(1)], []);
    target.update([peerOf(2)], []);
    // A second transport plays the same member at its new address.
    await using _ = await newTransport(2, heardElsewhere, { port: 2379 });
    two.update([peerOf(1)], [], places.of(2).address.replace('2378', '2379'));
    two.send(heartbeat(2));
    await hearer.until(() => hearer.messages.length === 1);
    target.send(heartbeat(1, 2));
    await heardElsewhere.until(() => heardElsewhere.messages.length === 1);
    expect(heardByTwo.messages).toEqual([]);
  });

  it('what is no address of a node is not dialled, whoever says so', async () => {
    const heardByTwo = new Hearer();
    await using two = await newTransport(2, heardByTwo);
    target.update([peerOf(2)], []);
    for (const address of ['unix:/var/run/docker.sock', 'dns:///manager.example:80']) {
      two.update([peerOf(1)], [], address);
      two.send(heartbeat(2));
      await hearer.until(() => hearer.messages.length > 0);
      target.send(heartbeat(1, 2));
      await heardByTwo.until(() => heardByTwo.messages.length > 0);
      heardByTwo.messages.length = 0;
      hearer.messages.length = 0;
    }
  });

  it('a member that is removed while it is connected is told so, and heard no more', async () => {
    const heardByTwo = new Hearer();
    await using two = await newTransport(2, heardByTwo);
    two.update([peerOf(1)], []);
    two.send(heartbeat(2));
    await hearer.until(() => hearer.messages.length === 1);
    target.update([], [2]);
    two.send(heartbeat(2, 1, 7));
    await heardByTwo.until(() => heardByTwo.removals.length > 0);
    expect(heardByTwo.removals[0]).toBe(0);
    expect(hearer.messages).toHaveLength(1);
  });

  it('one of before a recovery is told by whom it calls, and says and hears nothing any more', async () => {
    const heardByTwo = new Hearer();
    await using two = await newTransport(2, heardByTwo, { incarnation: incarnation - 1 });
    two.update([peerOf(1)], []);
    two.send(heartbeat(2));
    await heardByTwo.until(() => heardByTwo.removals.length > 0);
    expect(heardByTwo.removals).toEqual([incarnation]);
    two.send(heartbeat(2));
    expect(heardByTwo.unreachables.at(-1)).toBe(1);
    expect(hearer.messages).toEqual([]);
    expect(hearer.removals).toEqual([]);
  });

  it('one of before a recovery that calls nobody is told where it was, once it is there', async () => {
    target.belong({ incarnation, former: [peerOf(2)] });
    const heardByThree = new Hearer();
    await using three = await newTransport(3, heardByThree, { incarnation: incarnation - 1 });
    const heardByTwo = new Hearer();
    await using two = await newTransport(2, heardByTwo, { incarnation: incarnation - 1 });
    three.update([peerOf(2)], []);
    three.send(heartbeat(3, 2));
    await heardByTwo.until(() => heardByTwo.messages.length === 1);
    await heardByTwo.until(() => heardByTwo.removals.length > 0);
    expect(heardByTwo.removals).toEqual([incarnation]);
    two.send(heartbeat(2, 3));
    expect(heardByTwo.unreachables.at(-1)).toBe(3);
    three.send(heartbeat(3, 2));
    await heardByThree.until(() => heardByThree.unreachables.length > 0);
    expect(heardByTwo.messages).toHaveLength(1);
    expect(hearer.removals).toEqual([]);
  }, 20_000);

  it('one that was removed cannot have the others believe in a recovery', async () => {
    target.update([], [2]);
    const context = await contextOf(issued(2));
    const hello = helloOf(2, { incarnation: incarnation + 1 });
    expect((await attempted({ context, hello })).details).toMatch(/removed/);
    expect(hearer.removals).toEqual([]);
  });

  it('who is called must be the member that was meant', async () => {
    const heardByTwo = new Hearer();
    await using two = await newTransport(2, heardByTwo);
    // Give member 3 the address at which member 1 listens.
    two.update([{ ...peerOf(3), address: places.of(1).address }], []);
    two.send(message({ type: 'MsgHeartbeat', from: 2, to: 3, term: 1 }));
    await heardByTwo.until(() => heardByTwo.unreachables.length > 2);
    expect(hearer.messages).toEqual([]);
    expect(heardByTwo.goneIds).toEqual([]);
  });

  it(
    'a member whose process is gone is told apart from a silent one',
    { tags: ['long'] },
    async () => {
      const heardByTwo = new Hearer();
      const two = await newTransport(2, heardByTwo);
      target.update([peerOf(2)], []);
      target.send(heartbeat(1, 2));
      await heardByTwo.until(() => heardByTwo.messages.length === 1);
      const closedMs = performance.now();
      await two[Symbol.asyncDispose]();
      await hearer.until(() => hearer.goneIds.length > 0);
      expect(hearer.goneIds).toEqual([2]);
      expect(performance.now() - closedMs).toBeLessThan(500);
    },
  );

  it('a snapshot comes whole, beside the messages, or not at all', async () => {
    const heardByTwo = new Hearer();
    await using two = await newTransport(2, heardByTwo);
    two.update([peerOf(1)], []);
    const content = new Uint8Array(9_000_000).map((_, index) => index % 251);
    const confState = {
      voters: [1, 2],
      learners: [],
      votersOutgoing: [],
      learnersNext: [],
      autoLeave: false,
    };
    const snapshot = { data: new Uint8Array(40), index: 5, term: 2, confState };
    const sent = message({ type: 'MsgSnap', from: 2, to: 1, term: 3, snapshot });
    async function* whole(): AsyncGenerator<Uint8Array> {
      for (let at = 0; at < content.length; at += 1_000_000) {
        yield content.slice(at, at + 1_000_000);
        two.send(heartbeat(2));
      }
    }
    await two.sendSnapshot(sent, whole(), new AbortController().signal);
    expect(Buffer.compare(hearer.snapshots[0] ?? new Uint8Array(), content)).toBe(0);
    await hearer.until(() => hearer.messages.length === 9);

    async function* broken(): AsyncGenerator<Uint8Array> {
      yield content.slice(0, 1000);
      throw new Error('the file cannot be read');
    }
    const failed = two.sendSnapshot(sent, broken(), new AbortController().signal);
    await expect(failed).rejects.toThrow('the file cannot be read');
    expect(hearer.snapshots).toHaveLength(1);

    hearer.isAhead = true;
    let read = 0;
    async function* unneeded(): AsyncGenerator<Uint8Array> {
      for (; read < 1000; read += 1) yield await Promise.resolve(content.subarray(0, 1_000_000));
    }
    await two.sendSnapshot(sent, unneeded(), new AbortController().signal);
    expect(read).toBeLessThan(100);
  });

  it('what is sent beyond the limits of the queue is lost from its end, and is told to be', async () => {
    const heardByTwo = new Hearer();
    await using two = await newTransport(2, heardByTwo);
    two.update([peerOf(1)], []);
    const more = 100;
    for (let term = 1; term <= maxPeerQueueMessages + more; term += 1)
      two.send(heartbeat(2, 1, term));
    expect(heardByTwo.unreachables).toHaveLength(more);
    await hearer.until(() => hearer.messages.length === maxPeerQueueMessages);
    expect(hearer.messages.at(-1)?.term).toBe(maxPeerQueueMessages);
    two.send(heartbeat(2, 1, 9_999));
    await hearer.until(() => hearer.messages.at(-1)?.term === 9_999);
  });

  it('the same counts bytes, and the largest entry goes through', async () => {
    const heardByTwo = new Hearer();
    await using two = await newTransport(2, heardByTwo);
    two.update([peerOf(1)], []);
    const data = new Uint8Array(limits.entryBytes).fill(7);
    const entries = [{ type: 'EntryNormal', term: 1, index: 1, data }] as const;
    const count = Math.floor(maxPeerQueueBytes / limits.entryBytes);
    for (let sent = 0; sent < count + 1; sent += 1)
      two.send(message({ type: 'MsgApp', from: 2, to: 1, term: 1, entries }));
    expect(heardByTwo.unreachables).toHaveLength(1);
    await hearer.until(() => hearer.messages.length === count);
    expect(hearer.messages.at(-1)?.entries).toEqual(entries);
  });

  it('an address that is taken is named', async () => {
    await expect(newTransport(1, new Hearer())).rejects.toMatchObject({
      code: 'unavailable',
      fields: { address: places.of(1).address },
    });
  });
});
