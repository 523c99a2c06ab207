import { formatRfc3339 } from '../../common/pure/time/rfc3339.ts';
import type { Versioned } from './docker-objects.ts';

/**
 * The metadata common to all cluster objects in API responses. Times are milliseconds since the
 * Unix epoch.
 */
export interface ShownMeta {
  readonly id: string;
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

export function writeMeta(meta: ShownMeta): Versioned {
  return {
    ID: meta.id,
    Version: { Index: meta.version },
    CreatedAt: formatRfc3339(meta.createdAtMs),
    UpdatedAt: formatRfc3339(meta.updatedAtMs),
  };
}
