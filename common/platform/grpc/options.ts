import type { ChannelOptions } from '@grpc/grpc-js';
import { limits } from '../../pure/limits.ts';

/** Initial and maximum backoff before an RPC client reconnects. */
const rpcRedialMs = 100;
const rpcRedialMsMax = 1000;
/** Calls in flight on one connection, with and without a client certificate. */
const maxRpcCallsPerConnection = 1024;
const maxRpcJoiningCalls = 8;
/**
 * HTTP/2 memory of one connection, with and without a client certificate. Above it new calls are
 * rejected.
 */
const maxRpcSessionMegabytes = 64;
const maxRpcJoiningSessionMegabytes = 8;
/** Idle time before an RPC client sends a keepalive ping, and the ping's timeout. */
export const rpcKeepAliveMs = 2000;
export const rpcKeepAliveAnswerMs = 1500;
/**
 * Both times for a server and for a patient client. Their pings only clear away dead connections,
 * because heartbeats detect a lost node or manager.
 */
export const rpcPatientKeepAliveMs = 30_000;

/** gRPC options for both clients and servers. */
const commonOptions: ChannelOptions = {
  'grpc.max_receive_message_length': limits.rpcMessageBytes,
  'grpc.max_send_message_length': limits.rpcMessageBytes,
  'grpc.keepalive_permit_without_calls': 1,
  'grpc.enable_channelz': 0,
};

/**
 * gRPC client options. Keepalives are frequent, because they may be the only way to detect that a
 * host is down.
 */
export const callerOptions: ChannelOptions = {
  ...commonOptions,
  'grpc.keepalive_time_ms': rpcKeepAliveMs,
  'grpc.keepalive_timeout_ms': rpcKeepAliveAnswerMs,
  'grpc.initial_reconnect_backoff_ms': rpcRedialMs,
  'grpc.max_reconnect_backoff_ms': rpcRedialMsMax,
  'grpc.enable_http_proxy': 0,
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.use_local_subchannel_pool': 1,
};

export const patientCallerOptions: ChannelOptions = {
  ...callerOptions,
  'grpc.keepalive_time_ms': rpcPatientKeepAliveMs,
  'grpc.keepalive_timeout_ms': rpcPatientKeepAliveMs,
};

/** gRPC server options for the mutual TLS endpoint. */
export const serverOptions: ChannelOptions = {
  ...commonOptions,
  'grpc.keepalive_time_ms': rpcPatientKeepAliveMs,
  'grpc.keepalive_timeout_ms': rpcPatientKeepAliveMs,
  'grpc.max_concurrent_streams': maxRpcCallsPerConnection,
  'grpc-node.max_session_memory': maxRpcSessionMegabytes,
};

/** gRPC server options for the unauthenticated join endpoint. */
export const joiningOptions: ChannelOptions = {
  ...serverOptions,
  'grpc.max_concurrent_streams': maxRpcJoiningCalls,
  'grpc-node.max_session_memory': maxRpcJoiningSessionMegabytes,
};

/** Views bytes as the Buffer that gRPC requires. */
export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Returns the gRPC path of a method; `name` is `Service/method`. */
export function pathOf(name: string): string {
  return `/shoal.${name}`;
}
