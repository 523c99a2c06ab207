import type { RequestContext } from '../../common/ports/api-call.ts';
import type {
  BuildPlatform,
  BuildQuery,
  BuildRecord,
  BuildRoomRequest,
  FoundBuild,
  PlatformQuery,
} from '../http/builds.ts';

/** What a client needs to know before it builds a stack's image. */
export interface BuildApi {
  platform(context: RequestContext, stack: string, query: PlatformQuery): Promise<BuildPlatform>;
  find(context: RequestContext, stack: string, query: BuildQuery): Promise<FoundBuild>;
  /** Makes a pushed version the newest of its tag, and stores its key. */
  record(context: RequestContext, stack: string, record: BuildRecord): Promise<void>;
}

/** Yields a line feed once this node has freed disk space, and keeps the builds' images until `signal` aborts. */
export type BuildRoom = (
  asked: BuildRoomRequest,
  signal: AbortSignal,
  freed?: () => Promise<void>,
) => AsyncIterable<Uint8Array>;
