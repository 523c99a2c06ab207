// Talks to PostgreSQL through the programs in its container, so that no path of the container is trusted on the host.
import { refused } from '../../../common/pure/errors.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { decodeUtf8 } from '../../../common/pure/text/utf8.ts';
import type { BackupContainers } from '../port.ts';
import { lsnText, pageBytes, segmentName, type WalSource } from './wal-pages.ts';

export const slotName = 'shoal_rewind';
/** Repeats the value of `max_slot_wal_keep_size` if Shoal has set that. */
const ownLimit = 'shoal.slot_limit';
const answerBytesMax = 65_536;

/** Shell text that connects to a task's server as the official image's own scripts do. */
export const taskLogin = `unset PGHOSTADDR PGSERVICE PGOPTIONS
export PGUSER="\${POSTGRES_USER:-$(cat "$POSTGRES_USER_FILE" 2>/dev/null || echo postgres)}"
export PGPASSWORD="\${POSTGRES_PASSWORD:-$(cat "$POSTGRES_PASSWORD_FILE" 2>/dev/null)}"
export PGPORT="$(sed -n 4p "$PGDATA/postmaster.pid" 2>/dev/null)" PGHOST="$(sed -n 5p "$PGDATA/postmaster.pid" 2>/dev/null)"
export PGAPPNAME=shoal PGCONNECT_TIMEOUT=10 PGOPTIONS='-c statement_timeout=20s -c search_path=pg_catalog'`;

/** A failure prints its code, because the output may be private. */
const connect = `${taskLogin}
sql() { psql -XAtqw -v ON_ERROR_STOP=1 -d postgres "$@" 2>/dev/null || { echo "failed $?"; exit 0; }; }
`;

const psqlFailures: Readonly<Record<string, string>> = {
  2: 'psql cannot connect to the database "postgres" as POSTGRES_USER',
  127: 'the image lacks psql',
};

/** The time is read before the position. */
const factsQuery = `select json_build_object(
  'nowMs', floor(extract(epoch from clock_timestamp()) * 1000),
  'flushed', case when not pg_is_in_recovery() then pg_current_wal_flush_lsn() - '0/0' end,
  'file', case when not pg_is_in_recovery() then pg_walfile_name(pg_current_wal_flush_lsn()) end,
  'systemId', (select system_identifier::text from pg_control_system()),
  'settings', (select json_object_agg(name, setting) from pg_settings where name in ('data_directory', 'fsync', 'full_page_writes',
    'wal_level', 'wal_block_size', 'wal_segment_size', 'max_slot_wal_keep_size', 'max_replication_slots')),
  'isTemporary', (select setting = '' and source = 'command line' from pg_settings where name = 'listen_addresses')
    and pg_postmaster_start_time() > now() - interval '3 minutes'
    and not exists(select from pg_replication_slots where slot_name = '${slotName}'),
  'hasNoLimit', (select source = 'default' from pg_settings where name = 'max_slot_wal_keep_size'),
  'hasTablespaces', exists(select from pg_tablespace where pg_tablespace_location(oid) like '/%'),
  'hasOtherSlots', exists(select from pg_replication_slots where slot_name <> '${slotName}' and not temporary),
  'ownLimit', current_setting('${ownLimit}', true),
  'slot', (select coalesce(restart_lsn - '0/0', 0) from pg_replication_slots where slot_name = '${slotName}'))`;

interface Answer {
  readonly nowMs: number;
  /** Null while the server is a replica. */
  readonly flushed: number | null;
  readonly file: string | null;
  readonly systemId: string;
  readonly settings: Readonly<Record<string, string | undefined>>;
  /** The official image's first start runs such a server. */
  readonly isTemporary: boolean;
  /** Nobody has set `max_slot_wal_keep_size`. */
  readonly hasNoLimit: boolean;
  readonly hasTablespaces: boolean;
  readonly hasOtherSlots: boolean;
  readonly ownLimit: string | null;
  /** The position that Shoal's slot keeps: 0 if it was lost, and null without the slot. */
  readonly slot: number | null;
}

export interface ServerFacts extends Answer, WalSource {
  readonly freeBytes: number;
}

export class PostgresServer {
  readonly #containers: Pick<BackupContainers, 'output'>;
  readonly #containerId: string;

  constructor(containers: Pick<BackupContainers, 'output'>, containerId: string) {
    this.#containers = containers;
    this.#containerId = containerId;
  }

  /** First lets the server remove the log before `shipped`. @param path where the container mounts the volume */
  async facts(path: string, shipped: number, signal: AbortSignal): Promise<ServerFacts> {
    const advance = `select count(pg_replication_slot_advance(slot_name, '${lsnText(shipped)}')) from pg_replication_slots
      where slot_name = '${slotName}' and restart_lsn < '${lsnText(shipped)}' and not pg_is_in_recovery()`;
    const text = await this.#sql([advance, factsQuery], signal, `df -Pk ${shellQuote(path)}`);
    const json = /^\{.*\}$/m.exec(text)?.[0];
    const answer = parseAnswer(json);
    return {
      ...answer,
      timeline: parseInt(answer.file?.slice(0, 8) ?? '0', 16),
      segmentBytes: Number(answer.settings['wal_segment_size']),
      freeBytes: Number(/ (\d+) +\d+% /.exec(text)?.[1] ?? Infinity) * 1024,
    };
  }

  /** Fewer bytes if the segment is gone. @param from the start of a page. The range lies in one segment */
  async read(
    facts: ServerFacts,
    from: number,
    to: number,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const directory = `${facts.settings['data_directory'] ?? ''}/pg_wal`;
    const file = shellQuote(`${directory}/${segmentName(facts, from)}`);
    const skip = (from % facts.segmentBytes) / pageBytes;
    const count = Math.ceil((to - from) / pageBytes);
    const command = `[ ! -e ${file} ] || dd if=${file} bs=${pageBytes} skip=${skip} count=${count}`;
    return (await this.#output(command, count * pageBytes, signal)).subarray(0, to - from);
  }

  async hasLinkedLog({ settings }: ServerFacts, signal: AbortSignal): Promise<boolean> {
    const command = `[ ! -L ${shellQuote(`${settings['data_directory'] ?? ''}/pg_wal`)} ] || echo`;
    return (await this.#output(command, 1, signal)).length > 0;
  }

  async createSlot(signal: AbortSignal): Promise<void> {
    await this.#sql([`select pg_create_physical_replication_slot('${slotName}', true)`], signal);
  }

  async dropSlot(signal: AbortSignal): Promise<void> {
    const drop = `select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name = '${slotName}'`;
    await this.#sql([drop], signal);
  }

  /** Sets the server's own limit for all slots, or without `megabytes` removes it. */
  async limitSlots(megabytes: number | undefined, signal: AbortSignal): Promise<void> {
    const change = (name: string): string =>
      `alter system set ${name} = ${megabytes === undefined ? 'default' : `'${megabytes}'`}`;
    const changes = [change(ownLimit), change('max_slot_wal_keep_size')];
    await this.#sql([`set ${ownLimit} = ''`, ...changes, 'select pg_reload_conf()'], signal);
  }

  async #sql(statements: readonly string[], signal: AbortSignal, after = ''): Promise<string> {
    const options = statements.map((one) => `-c ${shellQuote(one)}`).join(' ');
    const script = `${connect}sql ${options}\n${after}`;
    const text = decodeUtf8(await this.#output(script, answerBytesMax, signal));
    const code = /^failed (\d+)$/m.exec(text)?.[1];
    if (code === undefined) return text;
    throw refused(psqlFailures[code] ?? 'a query has failed: POSTGRES_USER must be a superuser');
  }

  async #output(command: string, bytesMax: number, signal: AbortSignal): Promise<Uint8Array> {
    const parts = [];
    let length = 0;
    for await (const bytes of this.#containers.output(this.#containerId, command, signal)) {
      if ((length += bytes.length) > bytesMax) throw unreadable();
      parts.push(bytes);
    }
    return concatBytes(parts);
  }
}

/** The container's programs are the user's, and the answer's values become tags and file names. */
function parseAnswer(json = ''): Answer {
  try {
    const answer = JSON.parse(json) as Answer;
    const numbers = [answer.nowMs, answer.flushed ?? 0, answer.slot ?? 0];
    const segmentBytes = Number(answer.settings['wal_segment_size']);
    const texts = [
      answer.systemId,
      answer.file ?? '0'.repeat(24),
      ...Object.values(answer.settings),
    ];
    const isSane =
      texts.every((one) => typeof one === 'string') &&
      /^-?\d{1,20} [\dA-F]{24}$/.test(texts.slice(0, 2).join(' ')) &&
      numbers.every((one) => Number.isSafeInteger(one) && one >= 0) &&
      Number.isInteger(Math.log2(segmentBytes));
    if (isSane && segmentBytes >= 2 ** 20 && segmentBytes <= 2 ** 30) return answer;
  } catch {
    // Reported below.
  }
  throw unreadable();
}

function unreadable(): Error {
  return refused("the answer of PostgreSQL's container cannot be read");
}
