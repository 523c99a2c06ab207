import type { EventEmitter } from 'node:events';
import type {
  handleBidiStreamingCall,
  handleServerStreamingCall,
  handleUnaryCall,
  MethodDefinition,
  ServerUnaryCall,
  ServerWritableStream,
  ServiceDefinition,
  UntypedHandleCall,
  UntypedServiceImplementation,
} from '@grpc/grpc-js';
import type { PeerIdentity } from '../../ports/identity.ts';
import type { RpcHandler } from '../../ports/rpc.ts';
import { ShoalError } from '../../pure/errors.ts';
import { asId } from '../../pure/ids.ts';
import { bufferOf, pathOf } from './options.ts';
import type { PeerReader } from './peer-reader.ts';
import { toStatus } from './wire-errors.ts';

/** Calls in flight on one shared stream. At this limit the server stops reading the stream. */
export const maxRpcCallsPerStream = 64;

/** The members that unary and streaming gRPC server calls share. */
type Call = EventEmitter &
  Pick<ServerUnaryCall<unknown, unknown>, 'cancelled' | 'getAuthContext' | 'getPeer'>;
type UnaryHandler = Extract<RpcHandler, { kind: 'unary' }>;
type StreamHandler = Extract<RpcHandler, { kind: 'serverStream' }>;

/**
 * Builds the gRPC service definition and implementation for `handlers`.
 * @param peers absent on the join endpoint, where clients have no certificate
 */
export function serviceOf(
  handlers: readonly RpcHandler[],
  peers: PeerReader | undefined,
): {
  readonly definition: ServiceDefinition;
  readonly implementation: UntypedServiceImplementation;
} {
  const entries = handlers.map((handler) => [handler.method.name, handler] as const);
  return {
    definition: Object.fromEntries(entries.map(([name, handler]) => [name, definitionOf(handler)])),
    implementation: Object.fromEntries(
      entries.map(([name, handler]) => [name, implementationOf(handler, peers)]),
    ),
  };
}

function definitionOf({ kind, method }: RpcHandler): MethodDefinition<unknown, unknown> {
  return {
    path: pathOf(method.name),
    requestStream: method.sharesStream === true,
    responseStream: method.sharesStream === true || kind === 'serverStream',
    requestSerialize: (value) => bufferOf(method.encodeRequest(value)),
    requestDeserialize: (bytes) => method.decodeRequest(bytes),
    responseSerialize: (value) => bufferOf(method.encodeResponse(value)),
    responseDeserialize: (bytes) => method.decodeResponse(bytes),
  };
}

function implementationOf(handler: RpcHandler, peers: PeerReader | undefined): UntypedHandleCall {
  if (handler.kind === 'serverStream') return stream(handler, peers);
  return handler.method.sharesStream ? answerEach(handler, peers) : answer(handler, peers);
}

function answer(
  handler: UnaryHandler,
  peers: PeerReader | undefined,
): handleUnaryCall<unknown, unknown> {
  return (call, respond) => {
    const { signal, end } = signalOf(call);
    const work = async (): Promise<unknown> => {
      const peer = requirePeer(handler, callerOf(call), peers);
      return await handler.handle(call.request, { peer, signal });
    };
    work().then(
      (response) => {
        end();
        respond(null, response);
      },
      (error: unknown) => {
        end();
        respond(toStatus(error));
      },
    );
  };
}

/**
 * Serves unary calls that share a stream. Requests are handled as they arrive, and responses are
 * sent in request order. A failure ends the stream. Reading pauses while the client does not read
 * its responses.
 */
function answerEach(
  handler: UnaryHandler,
  peers: PeerReader | undefined,
): handleBidiStreamingCall<unknown, unknown> {
  return (call) => {
    const { signal, end } = signalOf(call);
    const caller = callerOf(call);
    let answered: Promise<void> = Promise.resolve();
    let underWay = 0;
    const fail = (error: unknown): void => {
      end();
      call.emit('error', toStatus(error));
    };
    const work = async (request: unknown): Promise<unknown> =>
      await handler.handle(request, { peer: requirePeer(handler, caller, peers), signal });
    call.on('error', () => undefined);
    call.on('data', (request: unknown) => {
      underWay += 1;
      if (underWay === maxRpcCallsPerStream) call.pause();
      answered = Promise.all([work(request), answered]).then(([response]) => {
        call.write(response, () => {
          underWay -= 1;
          call.resume();
        });
      });
      answered.catch(fail);
    });
    call.on('end', () => {
      answered.then(() => call.end(), fail);
    });
  };
}

function stream(
  handler: StreamHandler,
  peers: PeerReader | undefined,
): handleServerStreamingCall<unknown, unknown> {
  return (call) => {
    const { signal, end } = signalOf(call);
    call.on('error', () => undefined);
    const work = async (): Promise<void> => {
      const peer = requirePeer(handler, callerOf(call), peers);
      for await (const message of handler.handle(call.request, { peer, signal })) {
        if (signal.aborted) return;
        if (!call.write(message)) await drained(call, signal);
      }
    };
    work().then(
      () => {
        end();
        call.end();
      },
      (error: unknown) => {
        end();
        call.emit('error', toStatus(error));
      },
    );
  };
}

/** Returns a signal that aborts when the client disconnects or the call's deadline passes. */
function signalOf(call: Call): { readonly signal: AbortSignal; readonly end: () => void } {
  const controller = new AbortController();
  const cancel = (): void => {
    controller.abort(new ShoalError('cancelled', 'the caller is gone'));
  };
  call.on('cancelled', cancel);
  if (call.cancelled) cancel();
  return {
    signal: controller.signal,
    end: () => {
      call.off('cancelled', cancel);
    },
  };
}

/** The peer of a connection, as the transport reports it. */
interface Caller {
  /** `address:port` */
  readonly remote: string;
  readonly certificate: Buffer | undefined;
}

/**
 * Reads the connection's peer. This costs more than many calls do, so a stream does it only once.
 */
function callerOf(call: Call): Caller {
  const certificate = call.getAuthContext().sslPeerCertificate?.raw;
  return { remote: call.getPeer(), certificate };
}

/**
 * Authenticates the peer and checks that its role may call the method.
 * @throws ShoalError `unauthenticated`, `permissionDenied`
 */
function requirePeer(
  { method }: RpcHandler,
  caller: Caller,
  peers: PeerReader | undefined,
): PeerIdentity {
  const peer = peerOf(caller, peers);
  if (method.roles.includes('anyone') || method.roles.includes(peer.role)) return peer;
  throw new ShoalError('permissionDenied', 'role may not call this method', {
    fields: { method: method.name, role: peer.role },
  });
}

function peerOf({ remote, certificate }: Caller, peers: PeerReader | undefined): PeerIdentity {
  const host = hostOf(remote);
  if (peers === undefined) return { nodeId: asId(''), clusterId: asId(''), role: 'anyone', host };
  const peer = certificate && peers.read(certificate, remote, Date.now());
  if (peer === undefined)
    throw new ShoalError(
      'unauthenticated',
      'the certificate is not of a node of this cluster, or has expired',
    );
  return { ...peer, host };
}

/** Strips the port from a peer address. */
function hostOf(peer: string): string {
  const host = peer.slice(0, Math.max(0, peer.lastIndexOf(':')));
  return host.replace(/^\[|\]$/g, '').replace(/^::ffff:/, '');
}

async function drained(
  call: ServerWritableStream<unknown, unknown>,
  signal: AbortSignal,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  call.once('drain', resolve);
  signal.addEventListener('abort', onAbort, { once: true });
  function onAbort(): void {
    resolve();
  }
  await promise;
  signal.removeEventListener('abort', onAbort);
  call.off('drain', resolve);
}
