// Generated from proto/certificates.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  type AwaitChallengeRequest,
  type AwaitChallengeResponse,
  type CertificateUpdate,
  decodeAwaitChallengeRequest,
  decodeAwaitChallengeResponse,
  decodeCertificateUpdate,
  decodeWatchCertificatesRequest,
  encodeAwaitChallengeRequest,
  encodeAwaitChallengeResponse,
  encodeCertificateUpdate,
  encodeWatchCertificatesRequest,
  type WatchCertificatesRequest,
} from '../gen/certificates.ts';

/** The methods of CertificateFeed: names, roles and codecs. */
export const certificateFeedMethods: {
  readonly watchCertificates: RpcMethod<WatchCertificatesRequest, CertificateUpdate>;
} = {
  watchCertificates: {
    name: 'CertificateFeed/watchCertificates',
    kind: 'serverStream',
    roles: ['worker', 'manager'],
    encodeRequest: encodeWatchCertificatesRequest,
    decodeRequest: decodeWatchCertificatesRequest,
    encodeResponse: encodeCertificateUpdate,
    decodeResponse: decodeCertificateUpdate,
  },
};

export interface CertificateFeedServer {
  /** All certificates, then their changes, for as long as the session lives. Fails with `notFound` when the session is not known. */
  watchCertificates(request: WatchCertificatesRequest, call: ServerCall): AsyncIterable<CertificateUpdate>;
}

export interface CertificateFeedClient {
  /** All certificates, then their changes, for as long as the session lives. Fails with `notFound` when the session is not known. */
  watchCertificates(
    request: WatchCertificatesRequest,
    options: CallOptions,
  ): AsyncIterable<CertificateUpdate>;
}

/** Calls CertificateFeed over `channel`. */
export function certificateFeedClient(channel: RpcChannel): CertificateFeedClient {
  return {
    watchCertificates: (request, options) =>
      channel.serverStream(certificateFeedMethods.watchCertificates, request, options),
  };
}

/** Returns the RPC handlers that serve CertificateFeed with `server`. */
export function certificateFeedHandlers(
  server: CertificateFeedServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'serverStream',
      method: certificateFeedMethods.watchCertificates,
      handle: (request, call) =>
        server.watchCertificates(request as WatchCertificatesRequest, call),
    },
  ];
}

/** The methods of ChallengeChecks: names, roles and codecs. */
export const challengeChecksMethods: {
  readonly awaitChallenge: RpcMethod<AwaitChallengeRequest, AwaitChallengeResponse>;
} = {
  awaitChallenge: {
    name: 'ChallengeChecks/awaitChallenge',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeAwaitChallengeRequest,
    decodeRequest: decodeAwaitChallengeRequest,
    encodeResponse: encodeAwaitChallengeResponse,
    decodeResponse: decodeAwaitChallengeResponse,
  },
};

/** Served by every node, through `NodeCalls`. */
export interface ChallengeChecksServer {
  /** Returns once the node's proxy answers an HTTP-01 challenge. */
  awaitChallenge(request: AwaitChallengeRequest, call: ServerCall): Promise<AwaitChallengeResponse>;
}

/** Served by every node, through `NodeCalls`. */
export interface ChallengeChecksClient {
  /** Returns once the node's proxy answers an HTTP-01 challenge. */
  awaitChallenge(
    request: AwaitChallengeRequest,
    options: CallOptions,
  ): Promise<AwaitChallengeResponse>;
}

/** Calls ChallengeChecks over `channel`. */
export function challengeChecksClient(channel: RpcChannel): ChallengeChecksClient {
  return {
    awaitChallenge: (request, options) =>
      channel.unary(challengeChecksMethods.awaitChallenge, request, options),
  };
}

/** Returns the RPC handlers that serve ChallengeChecks with `server`. */
export function challengeChecksHandlers(
  server: ChallengeChecksServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: challengeChecksMethods.awaitChallenge,
      handle: (request, call) =>
        server.awaitChallenge(request as AwaitChallengeRequest, call),
    },
  ];
}
