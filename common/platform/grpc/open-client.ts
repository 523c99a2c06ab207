// Gives grpc-js a connect timeout. Without one, a dial whose packets are dropped waits out the kernel's back-off, up to a minute between
// two SYNs, and a dial to a host that went silent during the handshake never ends.
import {
  Client,
  connectivityState,
  experimental,
  type ChannelCredentials,
  type ChannelOptions,
} from '@grpc/grpc-js';
import { limits } from '../../pure/limits.ts';
import { addressOfPlace } from '../../pure/node-address.ts';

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
 */
export function openClient(
  place: string,
  credentials: ChannelCredentials,
  options: ChannelOptions,
): Client {
  const host = addressOfPlace(place);
  if (host === undefined) return new Client(place, credentials, options);
  // grpc-js passes this object to `net.connect` for each attempt, which reads `signal` and destroys the socket when it aborts.
  const address = {
    host,
    port: Number(place.slice(place.lastIndexOf(':') + 1)),
    get signal(): AbortSignal {
      return attemptSignal(client);
    },
    // With GRPC_TRACE, grpc-js prints the options before `client` exists. That must not read `signal`.
    toJSON: (): string => place,
  };
  const client: Client = new Client(`${scheme}:${place}`, credentials, {
    ...options,
    [addressOption]: address,
  });
  return client;
}

function attemptSignal(client: Client): AbortSignal {
  const attempt = new AbortController();
  setTimeout(() => {
    const state = client.getChannel().getConnectivityState(false);
    if (state !== connectivityState.READY) attempt.abort();
  }, limits.rpcConnectMs).unref();
  return attempt.signal;
}
