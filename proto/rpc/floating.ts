// Generated from proto/floating.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  type AddressCheck,
  type CheckAddressRequest,
  decodeAddressCheck,
  decodeCheckAddressRequest,
  encodeAddressCheck,
  encodeCheckAddressRequest,
} from '../gen/floating.ts';

/** The methods of AddressChecks: names, roles and codecs. */
export const addressChecksMethods: {
  readonly checkAddress: RpcMethod<CheckAddressRequest, AddressCheck>;
} = {
  checkAddress: {
    name: 'AddressChecks/checkAddress',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeCheckAddressRequest,
    decodeRequest: decodeCheckAddressRequest,
    encodeResponse: encodeAddressCheck,
    decodeResponse: decodeAddressCheck,
  },
};

/** Served by every node, through `NodeCalls`. */
export interface AddressChecksServer {
  checkAddress(request: CheckAddressRequest, call: ServerCall): Promise<AddressCheck>;
}

/** Served by every node, through `NodeCalls`. */
export interface AddressChecksClient {
  checkAddress(
    request: CheckAddressRequest,
    options: CallOptions,
  ): Promise<AddressCheck>;
}

/** Calls AddressChecks over `channel`. */
export function addressChecksClient(channel: RpcChannel): AddressChecksClient {
  return {
    checkAddress: (request, options) =>
      channel.unary(addressChecksMethods.checkAddress, request, options),
  };
}

/** Returns the RPC handlers that serve AddressChecks with `server`. */
export function addressChecksHandlers(
  server: AddressChecksServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: addressChecksMethods.checkAddress,
      handle: (request, call) =>
        server.checkAddress(request as CheckAddressRequest, call),
    },
  ];
}
