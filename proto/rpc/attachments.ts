// Generated from proto/attachments.proto by `npm run generate`: change that, not this.
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../common/ports/rpc.ts';
import {
  type AttachedAddresses,
  type AttachRequest,
  decodeAttachedAddresses,
  decodeAttachRequest,
  decodeDetachRequest,
  decodeDetachResponse,
  decodeFindNetworkRequest,
  decodeFindNetworkResponse,
  decodeFindStackRequest,
  decodeFindStackResponse,
  decodeListAttachmentsRequest,
  decodeListAttachmentsResponse,
  decodeNodeAttachment,
  decodeUpdateAttachmentRequest,
  decodeUpdateAttachmentResponse,
  type DetachRequest,
  type DetachResponse,
  encodeAttachedAddresses,
  encodeAttachRequest,
  encodeDetachRequest,
  encodeDetachResponse,
  encodeFindNetworkRequest,
  encodeFindNetworkResponse,
  encodeFindStackRequest,
  encodeFindStackResponse,
  encodeListAttachmentsRequest,
  encodeListAttachmentsResponse,
  encodeNodeAttachment,
  encodeUpdateAttachmentRequest,
  encodeUpdateAttachmentResponse,
  type FindNetworkRequest,
  type FindNetworkResponse,
  type FindStackRequest,
  type FindStackResponse,
  type ListAttachmentsRequest,
  type ListAttachmentsResponse,
  type NodeAttachment,
  type UpdateAttachmentRequest,
  type UpdateAttachmentResponse,
} from '../gen/attachments.ts';

/** The methods of Attachments: names, roles and codecs. */
export const attachmentsMethods: {
  readonly findNetwork: RpcMethod<FindNetworkRequest, FindNetworkResponse>;
  readonly findStack: RpcMethod<FindStackRequest, FindStackResponse>;
  readonly attach: RpcMethod<AttachRequest, NodeAttachment>;
  readonly listAttachments: RpcMethod<ListAttachmentsRequest, ListAttachmentsResponse>;
  readonly updateAttachment: RpcMethod<UpdateAttachmentRequest, UpdateAttachmentResponse>;
  readonly detach: RpcMethod<DetachRequest, DetachResponse>;
} = {
  findNetwork: {
    name: 'Attachments/findNetwork',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeFindNetworkRequest,
    decodeRequest: decodeFindNetworkRequest,
    encodeResponse: encodeFindNetworkResponse,
    decodeResponse: decodeFindNetworkResponse,
  },
  findStack: {
    name: 'Attachments/findStack',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeFindStackRequest,
    decodeRequest: decodeFindStackRequest,
    encodeResponse: encodeFindStackResponse,
    decodeResponse: decodeFindStackResponse,
  },
  attach: {
    name: 'Attachments/attach',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeAttachRequest,
    decodeRequest: decodeAttachRequest,
    encodeResponse: encodeNodeAttachment,
    decodeResponse: decodeNodeAttachment,
  },
  listAttachments: {
    name: 'Attachments/listAttachments',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeListAttachmentsRequest,
    decodeRequest: decodeListAttachmentsRequest,
    encodeResponse: encodeListAttachmentsResponse,
    decodeResponse: decodeListAttachmentsResponse,
  },
  updateAttachment: {
    name: 'Attachments/updateAttachment',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeUpdateAttachmentRequest,
    decodeRequest: decodeUpdateAttachmentRequest,
    encodeResponse: encodeUpdateAttachmentResponse,
    decodeResponse: decodeUpdateAttachmentResponse,
  },
  detach: {
    name: 'Attachments/detach',
    kind: 'unary',
    roles: ['worker', 'manager'],
    encodeRequest: encodeDetachRequest,
    decodeRequest: decodeDetachRequest,
    encodeResponse: encodeDetachResponse,
    decodeResponse: decodeDetachResponse,
  },
};

export interface AttachmentsServer {
  /** Finds a network by id, name or id prefix. Fails with `notFound` or `ambiguous`. */
  findNetwork(request: FindNetworkRequest, call: ServerCall): Promise<FindNetworkResponse>;
  /** Tells whether a Compose project is a deployed stack, whose volumes its containers would share. */
  findStack(request: FindStackRequest, call: ServerCall): Promise<FindStackResponse>;
  /** Allocates an address. If one of the node's attachments holds the requested address, the response is that attachment. */
  attach(request: AttachRequest, call: ServerCall): Promise<NodeAttachment>;
  /** The node's attachments, with every change that was committed before the call. */
  listAttachments(request: ListAttachmentsRequest, call: ServerCall): Promise<ListAttachmentsResponse>;
  /** Replaces the container's id, names and nameservers. Does nothing if the attachment is gone or has another version. */
  updateAttachment(request: UpdateAttachmentRequest, call: ServerCall): Promise<UpdateAttachmentResponse>;
  /** Releases the address. Does nothing if the attachment is gone or has another version. */
  detach(request: DetachRequest, call: ServerCall): Promise<DetachResponse>;
}

export interface AttachmentsClient {
  /** Finds a network by id, name or id prefix. Fails with `notFound` or `ambiguous`. */
  findNetwork(
    request: FindNetworkRequest,
    options: CallOptions,
  ): Promise<FindNetworkResponse>;
  /** Tells whether a Compose project is a deployed stack, whose volumes its containers would share. */
  findStack(
    request: FindStackRequest,
    options: CallOptions,
  ): Promise<FindStackResponse>;
  /** Allocates an address. If one of the node's attachments holds the requested address, the response is that attachment. */
  attach(
    request: AttachRequest,
    options: CallOptions,
  ): Promise<NodeAttachment>;
  /** The node's attachments, with every change that was committed before the call. */
  listAttachments(
    request: ListAttachmentsRequest,
    options: CallOptions,
  ): Promise<ListAttachmentsResponse>;
  /** Replaces the container's id, names and nameservers. Does nothing if the attachment is gone or has another version. */
  updateAttachment(
    request: UpdateAttachmentRequest,
    options: CallOptions,
  ): Promise<UpdateAttachmentResponse>;
  /** Releases the address. Does nothing if the attachment is gone or has another version. */
  detach(
    request: DetachRequest,
    options: CallOptions,
  ): Promise<DetachResponse>;
}

/** Calls Attachments over `channel`. */
export function attachmentsClient(channel: RpcChannel): AttachmentsClient {
  return {
    findNetwork: (request, options) =>
      channel.unary(attachmentsMethods.findNetwork, request, options),
    findStack: (request, options) =>
      channel.unary(attachmentsMethods.findStack, request, options),
    attach: (request, options) =>
      channel.unary(attachmentsMethods.attach, request, options),
    listAttachments: (request, options) =>
      channel.unary(attachmentsMethods.listAttachments, request, options),
    updateAttachment: (request, options) =>
      channel.unary(attachmentsMethods.updateAttachment, request, options),
    detach: (request, options) =>
      channel.unary(attachmentsMethods.detach, request, options),
  };
}

/** Returns the RPC handlers that serve Attachments with `server`. */
export function attachmentsHandlers(
  server: AttachmentsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: attachmentsMethods.findNetwork,
      handle: (request, call) =>
        server.findNetwork(request as FindNetworkRequest, call),
    },
    {
      kind: 'unary',
      method: attachmentsMethods.findStack,
      handle: (request, call) =>
        server.findStack(request as FindStackRequest, call),
    },
    {
      kind: 'unary',
      method: attachmentsMethods.attach,
      handle: (request, call) =>
        server.attach(request as AttachRequest, call),
    },
    {
      kind: 'unary',
      method: attachmentsMethods.listAttachments,
      handle: (request, call) =>
        server.listAttachments(request as ListAttachmentsRequest, call),
    },
    {
      kind: 'unary',
      method: attachmentsMethods.updateAttachment,
      handle: (request, call) =>
        server.updateAttachment(request as UpdateAttachmentRequest, call),
    },
    {
      kind: 'unary',
      method: attachmentsMethods.detach,
      handle: (request, call) =>
        server.detach(request as DetachRequest, call),
    },
  ];
}

/** The methods of AttachmentReports: names, roles and codecs. */
export const attachmentReportsMethods: {
  readonly reportAddresses: RpcMethod<AttachedAddresses, AttachedAddresses>;
} = {
  reportAddresses: {
    name: 'AttachmentReports/reportAddresses',
    kind: 'unary',
    roles: ['manager'],
    encodeRequest: encodeAttachedAddresses,
    decodeRequest: decodeAttachedAddresses,
    encodeResponse: encodeAttachedAddresses,
    decodeResponse: decodeAttachedAddresses,
  },
};

/** A node serves this through `NodeCalls`. */
export interface AttachmentReportsServer {
  /** Returns those of the addresses whose container runs, is paused or is restarting. */
  reportAddresses(request: AttachedAddresses, call: ServerCall): Promise<AttachedAddresses>;
}

/** A node serves this through `NodeCalls`. */
export interface AttachmentReportsClient {
  /** Returns those of the addresses whose container runs, is paused or is restarting. */
  reportAddresses(
    request: AttachedAddresses,
    options: CallOptions,
  ): Promise<AttachedAddresses>;
}

/** Calls AttachmentReports over `channel`. */
export function attachmentReportsClient(channel: RpcChannel): AttachmentReportsClient {
  return {
    reportAddresses: (request, options) =>
      channel.unary(attachmentReportsMethods.reportAddresses, request, options),
  };
}

/** Returns the RPC handlers that serve AttachmentReports with `server`. */
export function attachmentReportsHandlers(
  server: AttachmentReportsServer,
): readonly RpcHandler[] {
  return [
    {
      kind: 'unary',
      method: attachmentReportsMethods.reportAddresses,
      handle: (request, call) =>
        server.reportAddresses(request as AttachedAddresses, call),
    },
  ];
}
