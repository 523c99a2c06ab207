import type { ChannelOptions, MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import { bufferOf } from '../../../common/platform/grpc/options.ts';
import {
  decodePeerAnswer,
  decodePeerFrame,
  decodeSnapshotFrame,
  encodePeerAnswer,
  encodePeerFrame,
  encodeSnapshotFrame,
  type PeerAnswer,
  type PeerFrame,
  type SnapshotFrame,
} from '../../../proto/gen/raft.ts';
import type { ProtocolRange } from './config.ts';

/** Size of one transport frame: the largest entry plus overhead. */
export const peerFrameBytesMax = 4_194_304;
/** Interval and timeout of keepalive pings. They clear away dead connections; heartbeats detect a lost leader. */
const peerKeepaliveMs = 10_000;
const peerKeepaliveAnswerMs = 2000;

/**
 * Versions of the Raft peer protocol that this build supports. Both have the same messages. All
 * releases up to 0.7.0 speak only version 1, so version 2 tells this release from them.
 */
export const protocol: ProtocolRange = { min: 1, max: 2 };

type Streaming<Frame> = MethodDefinition<Frame, PeerAnswer>;

/** The RPC that streams one member's Raft messages to another for the life of the connection. */
export const messagesMethod: Streaming<PeerFrame> = {
  path: '/shoal.Raft/Messages',
  requestStream: true,
  responseStream: false,
  requestSerialize: (frame) => bufferOf(encodePeerFrame(frame)),
  requestDeserialize: (bytes) => decodePeerFrame(bytes),
  responseSerialize: (answer) => bufferOf(encodePeerAnswer(answer)),
  responseDeserialize: (bytes) => decodePeerAnswer(bytes),
};

/** The RPC that streams one snapshot. The response comes once the snapshot is stored. */
export const snapshotMethod: Streaming<SnapshotFrame> = {
  path: '/shoal.Raft/Snapshot',
  requestStream: true,
  responseStream: false,
  requestSerialize: (frame) => bufferOf(encodeSnapshotFrame(frame)),
  requestDeserialize: (bytes) => decodeSnapshotFrame(bytes),
  responseSerialize: (answer) => bufferOf(encodePeerAnswer(answer)),
  responseDeserialize: (bytes) => decodePeerAnswer(bytes),
};

export const raftService: ServiceDefinition = {
  Messages: messagesMethod,
  Snapshot: snapshotMethod,
};

/** gRPC options for both ends: size limits, and keepalives that detect a dead host. */
export const raftChannelOptions: ChannelOptions = {
  'grpc.max_receive_message_length': peerFrameBytesMax,
  'grpc.max_send_message_length': peerFrameBytesMax,
  'grpc.keepalive_time_ms': peerKeepaliveMs,
  'grpc.keepalive_timeout_ms': peerKeepaliveAnswerMs,
  'grpc.keepalive_permit_without_calls': 1,
  'grpc.enable_channelz': 0,
  'grpc.enable_http_proxy': 0,
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.use_local_subchannel_pool': 1,
  'grpc-node.flow_control_window': 8_388_608,
};
