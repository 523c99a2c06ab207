// Finds out whether a database fits into the new image, and what it would lose.
import { shortList } from '../../../common/pure/text/phrases.ts';
import { valuesOf, type Query, type Row } from './sessions.ts';
import type { TemporaryServer } from './temporary-server.ts';

/** A dump holds none of the `obstacle`s and `loss`es. The `initdb` flags give the new `template0` the locale of the old one. */
const clusterQuery = `set search_path = pg_catalog;
select 'database', datname from pg_database where datname <> 'template0' and datconnlimit <> -2 order by 2;
select 'superuser', rolname from pg_authid where oid = 10;
select distinct 'setting', lower(name) from pg_file_settings
  where name ~ '^\\w+$' and position(current_setting('data_directory') in sourcefile) = 1;
select 'initdb', flag from pg_database d, to_json(d) j, unnest(array[
    '--encoding=' || pg_encoding_to_char(encoding), '--lc-collate=' || datcollate, '--lc-ctype=' || datctype,
    case j->>'datlocprovider' when 'i' then '--locale-provider=icu' when 'b' then '--locale-provider=builtin' end,
    case j->>'datlocprovider' when 'i' then '--icu-locale=' when 'b' then '--builtin-locale=' end || coalesce(j->>'datlocale', j->>'daticulocale'),
    case current_setting('data_checksums') when 'on' then '--data-checksums' end
  ]) flag where datname = 'template0' and flag is not null;
select 'closed', datname from pg_database where datname <> 'template0' and not datallowconn;
select 'obstacle', format('the tablespace %s does not come along: move its tables to pg_default, and drop it', spcname)
  from pg_tablespace where spcname !~ '^pg_';
select 'obstacle', format('the prepared transaction %L would be lost: commit it or roll it back', gid) from pg_prepared_xacts;
select 'obstacle', 'the new log would overwrite the old one in its archive: turn archive_mode off first, and give the new version its own archive'
  where current_setting('archive_mode') <> 'off';
select 'loss', format('the replication slot %s', slot_name) from pg_replication_slots where slot_name <> 'shoal_rewind' and not temporary;
select 'loss', format('the progress of the subscription %s, which is then disabled', subname) from pg_subscription;`;

const offerQuery = `select 'extension', name from pg_catalog.pg_available_extensions;
select 'setting', lower(name) from pg_catalog.pg_settings;`;

/** Their makers require a procedure of their own. */
const undumpable = ['timescaledb', 'citus'];

export interface OldCluster {
  readonly databases: readonly string[];
  readonly rows: readonly Row[];
}

export interface Fit {
  /** Why the upgrade would fail, or empty. */
  readonly obstacle: string;
  /** What does not come along. */
  readonly losses: readonly string[];
  /** The settings in the old files that the new version no longer has. */
  readonly removedSettings: readonly string[];
}

export async function readCluster(query: Query): Promise<OldCluster> {
  const rows = [...(await query('template1', clusterQuery))];
  const databases = valuesOf(rows, 'database');
  for (const name of new Set(databases).difference(new Set(valuesOf(rows, 'closed'))))
    rows.push(...(await query(name, "select 'extension', extname from pg_catalog.pg_extension")));
  return { databases, rows };
}

/** Creates an empty database for `old` in the new image, and asks it what it offers. The server has stopped afterwards. */
export async function initializeFor(server: TemporaryServer, { rows }: OldCluster): Promise<Fit> {
  await server.initialize(valuesOf(rows, 'superuser')[0] ?? '', valuesOf(rows, 'initdb'));
  await server.start(['fsync=off']);
  const offered = await server.query('template1', offerQuery);
  await server.stop();
  const lacking = (key: string): readonly string[] => [
    ...new Set(valuesOf(rows, key)).difference(new Set(valuesOf(offered, key))),
  ];
  const extensions = lacking('extension');
  const removedSettings = lacking('setting');
  const obstacles = [
    extensions.length > 0 &&
      `the new image lacks the extension ${shortList(extensions)}: choose an image that has it, or drop it`,
    ...valuesOf(rows, 'extension')
      .filter((name) => undumpable.includes(name))
      .map((name) => `the extension ${name} needs the upgrade procedure of its makers`),
    ...valuesOf(rows, 'closed').map(
      (name) => `the database ${name} allows no connections: allow them, or drop it`,
    ),
    ...valuesOf(rows, 'obstacle'),
  ];
  const losses = [
    ...removedSettings.map((name) => `the setting ${name}, which the new version lacks`),
    ...valuesOf(rows, 'loss'),
  ];
  return { obstacle: obstacles.find((one) => one !== false) ?? '', losses, removedSettings };
}
