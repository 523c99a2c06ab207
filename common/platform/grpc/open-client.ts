// Gives grpc-js a connect timeout. Without one, a dial whose packets are dropped waits out the kernel's back-off, up to a minute between
// two SYNs, and a dial to a host that went silent during the handshake never ends.
import { awakeTimer } from './awake-timer.ts';
import {
  Client,
  connectivityState,
  experimental,
  type ChannelCredentials,
  type ChannelOptions,
} from '@grpc/grpc-js';
import { limits } from '../../pure/limits.ts';
import { addressOfPlace } from '../../pure/net/node-address.ts';

const scheme = 'shoal';
/** The channel option that carries a client's address to its resolver. */
const addressOption = 'shoal.address';

/** Resolves a client's target to the address object that `openClient` made. */
class GivenAddress implements experimental.Resolver {
  readonly #listener: experimental.ResolverListener;
  readonly #address: experimental.SubchannelAddress;
  #hasAnswered = false;

  constructor(
    _target: experimental.GrpcUri,
    listener: experimental.ResolverListener,
    options: ChannelOptions,
  ) {
    this.#listener = listener;
    this.#address = options[addressOption] as experimental.SubchannelAddress;
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  updateResolution(): void {
    if (this.#hasAnswered) return;
    this.#hasAnswered = true;
    process.nextTick(() => {
      this.#listener(
        experimental.statusOrFromValue([{ addresses: [this.#address] }]),
        {},
        null,
        '',
      );
    });
  }

  destroy(): void {
    this.#hasAnswered = false;
  }
}

experimental.registerResolver(scheme, GivenAddress);

/**
 * Creates a gRPC client that closes each connection attempt which is not ready after
 * `limits.rpcConnectMs`; grpc-js then dials again.
 * @param place host:port. A host name, which only a join uses, is left to grpc-js: the join has its
 *   own deadline.
 * @param handshakeMs the limit for an attempt that the server's kernel has accepted. A new attempt
 *   would only add to the load of a server that is slow.
 */
export function openClient(
  place: string,
  credentials: ChannelCredentials,
  options: ChannelOptions,
  handshakeMs: number = limits.rpcConnectMs,
): Client {
  const host = addressOfPlace(place);
  if (host === undefined) return new Client(place, credentials, options);
  let attempt = { isAccepted: false };
  // grpc-js passes this object to `net.connect` for each attempt, which reads `signal` and destroys the socket when it aborts.
  const address = {
    host,
    port: Number(place.slice(place.lastIndexOf(':') + 1)),
    get signal(): AbortSignal {
      attempt = { isAccepted: false };
      return attemptSignal(client, attempt, handshakeMs);
    },
    // With GRPC_TRACE, grpc-js prints the options before `client` exists. That must not read `signal`.
    toJSON: (): string => place,
  };
  const watched = notingAccepts(credentials, () => {
    attempt.isAccepted = true;
  });
  const client: Client = new Client(`${scheme}:${place}`, watched, {
    ...options,
    [addressOption]: address,
  });
  return client;
}

function attemptSignal(
  client: Client,
  attempt: { readonly isAccepted: boolean },
  handshakeMs: number,
): AbortSignal {
  const abandoned = new AbortController();
  const checkLater = (ageMs: number): void => {
    awakeTimer(limits.rpcConnectMs, () => {
      const state = client.getChannel().getConnectivityState(false);
      if (state === connectivityState.READY) return;
      const mayGoOn = attempt.isAccepted && state !== connectivityState.SHUTDOWN;
      if (mayGoOn && ageMs < handshakeMs) checkLater(ageMs + limits.rpcConnectMs);
      else abandoned.abort();
    });
  };
  checkLater(limits.rpcConnectMs);
  return abandoned.signal;
}

/** Returns credentials that call `accepted` when a TCP connection is up and its handshake starts. */
function notingAccepts(credentials: ChannelCredentials, accepted: () => void): ChannelCredentials {
  const noting = Object.create(credentials) as ChannelCredentials;
  noting._createSecureConnector = (...target): experimental.SecureConnector => {
    const connector = credentials._createSecureConnector(...target);
    const connect = connector.connect.bind(connector);
    connector.connect = (socket): ReturnType<typeof connect> => {
      accepted();
      return connect(socket);
    };
    return connector;
  };
  return noting;
}
