// The replication slot that keeps the log until it is shipped, and the settings that the log needs.
import type { ShipLogJob } from '../../../proto/gen/backups.ts';
import { errorOf } from '../../../common/run/failures.ts';
import type { PostgresServer, ServerFacts } from './server.ts';
import { pageBytes } from './wal-pages.ts';

/** The slot keeps at most this much, and at most this share of the disk's free space. */
const limit = { bytes: 2 ** 32, shareOfFree: 0.25 };

/** Why this server's log could not restore it. */
export function whyUseless(
  facts: ServerFacts,
  { path, otherPaths }: ShipLogJob,
): string | undefined {
  const { settings } = facts;
  if (settings['max_slot_wal_keep_size'] === undefined) return 'it needs PostgreSQL 13 or newer';
  if (facts.flushed === null) return 'the server is a replica';
  const needed = { fsync: 'on', full_page_writes: 'on', wal_block_size: String(pageBytes) };
  for (const [name, value] of Object.entries(needed))
    if (settings[name] !== value) return `it needs the setting ${name}=${value}`;
  if (settings['wal_level'] === 'minimal') return 'it needs the setting wal_level=replica';
  if (settings['max_replication_slots'] === '0') return 'it needs max_replication_slots above 0';
  if (facts.hasTablespaces) return 'the server has a tablespace outside its data directory';
  const holds = (mount: string): boolean =>
    `${settings['data_directory']}/`.startsWith(`${mount}/`);
  if (!holds(path) || otherPaths.some((other) => other.length > path.length && holds(other)))
    return `the server's data directory is not in the volume at ${path}`;
  const inner = otherPaths.find((other) => other.startsWith(`${settings['data_directory']}/`));
  return inner && `the volume at ${inner} holds a part of its data directory`;
}

/** Keeps the slot from filling the disk. The server's own limit also holds without Shoal, but it would hit the user's slots too. */
export async function tendSlot(
  server: PostgresServer,
  facts: ServerFacts,
  signal: AbortSignal,
): Promise<void> {
  const { slot, hasOtherSlots } = facts;
  const keptBytes = slot ? (facts.flushed ?? 0) - slot : 0;
  const limitBytes = Math.min(limit.bytes, (facts.freeBytes + keptBytes) * limit.shareOfFree);
  const isSpent = slot === 0 || keptBytes > limitBytes;
  if (isSpent) await server.dropSlot(signal);
  if (isSpent || slot === null) await server.createSlot(signal);
  if (hasOtherSlots && hasOwnLimit(facts)) await server.limitSlots(undefined, signal);
  // PostgreSQL 17 can forbid ALTER SYSTEM.
  if (!hasOtherSlots && facts.hasNoLimit)
    await errorOf(server.limitSlots(Math.ceil(limitBytes / 2 ** 20), signal), signal);
}

/** Leaves the server as Shoal has found it. */
export async function releaseSlot(
  server: PostgresServer,
  facts: ServerFacts,
  signal: AbortSignal,
): Promise<void> {
  if (facts.slot !== null) await server.dropSlot(signal);
  if (hasOwnLimit(facts)) await server.limitSlots(undefined, signal);
}

function hasOwnLimit({ ownLimit, settings }: ServerFacts): boolean {
  return ownLimit !== null && ownLimit === settings['max_slot_wal_keep_size'];
}
