import { valuesOf } from './sessions.ts';
import type { TemporaryServer } from './temporary-server.ts';

const databasesQuery = `select 'database', datname from pg_catalog.pg_database where datname <> 'template0' and datconnlimit <> -2`;

/**
 * PostgreSQL records the version of a database's collation from 15 on. `REFRESH COLLATION VERSION` refuses a change between
 * glibc and musl, which has no version.
 */
const rebuilding = `select format('reindex database %I', current_database()) \\gexec
set search_path = pg_catalog;
update pg_collation set collversion = pg_collation_actual_version(oid) where collversion is not null;
select 'update pg_database set datcollversion = pg_database_collation_actual_version(oid) where datname = current_database()'
  where current_setting('server_version_num')::int >= 150000 \\gexec`;

/** Rebuilds the indexes of a copied data directory in the sort order of the server's image. */
export async function reindex(
  server: TemporaryServer,
  report: (text: string) => void,
): Promise<void> {
  await server.findSuperuser();
  await server.start(['fsync=off']);
  for (const name of valuesOf(await server.query('template1', databasesQuery), 'database')) {
    report(`rebuilding the indexes of the database ${name}`);
    await server.query(name, rebuilding);
  }
}
