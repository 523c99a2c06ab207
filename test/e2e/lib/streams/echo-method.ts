const same = (bytes: Buffer): Buffer => bytes;

/** A gRPC method that streams raw bytes in both directions. */
export const echoMethod = {
  path: '/test.Echo/Chat',
  requestStream: true,
  responseStream: true,
  requestSerialize: same,
  requestDeserialize: same,
  responseSerialize: same,
  responseDeserialize: same,
};
