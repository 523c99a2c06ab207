/** UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE and DATA_LOSS. The other codes blame the call. */
const serverCodes: ReadonlySet<number> = new Set([2, 4, 12, 13, 14, 15]);

export function isGrpc(fields: string): boolean {
  return /^content-type:[ \t]*application\/grpc/im.test(fields);
}

/** The HTTP status as which the `grpc-status` in these header lines counts; undefined without one. */
export function grpcStatusIn(fields: string): 200 | 400 | 500 | undefined {
  const code = /^grpc-status:[ \t]*(\d+)/im.exec(fields)?.[1];
  if (code === undefined) return undefined;
  if (Number(code) === 0) return 200;
  return serverCodes.has(Number(code)) ? 500 : 400;
}
