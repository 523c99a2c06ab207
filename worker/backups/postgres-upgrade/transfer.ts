// Streams a dump from the old server into the new one, and compares the two. The new version's programs make the dump, as PostgreSQL's manual advises.
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { commandError } from '../command-error.ts';
import { psql, type Row } from './sessions.ts';
import { ports, sharedPath, type TemporaryServer } from './temporary-server.ts';

/** Holds the load's connection while the other databases are created. */
const workDatabase = 'shoal_upgrade';

/** A crash discards the whole directory, and the node flushes it at the end. */
const loadSettings = [
  'fsync=off',
  'full_page_writes=off',
  'synchronous_commit=off',
  'archive_mode=off',
  'wal_level=minimal',
  'max_wal_senders=0',
];

/** Each database is created from its dump, so that also these two keep their locales and rights. */
const clearing = `alter database template1 is_template false;
drop database template1;
drop database postgres;`;

/** An extension fills its own tables, and a materialized view is computed again. */
const contentsQuery = `set search_path = pg_catalog;
select format(case relkind when 'r' then 'select %L, count(*) || '' rows'' from only %s' else 'select %L, last_value || '' as its value'' from %s' end,
    format('%s.%s', nspname, relname), c.oid::regclass)
  from pg_class c join pg_namespace n on n.oid = relnamespace
  where relkind in ('r', 'S') and nspname !~ '^pg_' and nspname <> 'information_schema'
    and not exists(select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e') \\gexec
select 'the list of large objects', count(*) || ' entries' from pg_largeobject_metadata;`;

/** A version that no longer knows a hash's format would take it for the password itself. */
const rolesQuery = `select rolname, md5(coalesce(rolpassword, '')) from pg_catalog.pg_authid where rolname !~ '^pg_'`;

export interface Transfer {
  readonly old: TemporaryServer;
  readonly next: TemporaryServer;
  readonly databases: readonly string[];
  readonly report: (text: string) => void;
}

/** Starts the new server, and fills it. It stops at the first error. */
export async function transfer({ old, next, databases, report }: Transfer): Promise<void> {
  await next.start(loadSettings);
  await next.query('template1', `create database ${workDatabase} template template0`);
  await next.query(workDatabase, clearing);
  const created = `CREATE ROLE "${next.superuser.replaceAll('"', '""')}";`;
  const withoutSuperuser = `| LC_ALL=C grep -vxF ${shellQuote(created)}`;
  await load(next, 'pg_dumpall --globals-only --database=template1', withoutSuperuser);
  const roles = await old.query('template1', rolesQuery);
  const role = firstDifference(roles, await next.query(workDatabase, rolesQuery));
  if (role) throw mismatch(`the new version does not keep the password of ${role.key}`);
  for (const database of databases) {
    report(`loading the database ${database}`);
    const [wanted] = await Promise.all([
      old.query(database, contentsQuery),
      load(next, `PGDATABASE=${shellQuote(database)} pg_dump --create`),
    ]);
    report(`comparing and analysing the database ${database}`);
    const [found] = await Promise.all([
      next.query(database, contentsQuery),
      next.query(database, 'analyze'),
    ]);
    const { key, was, is } = firstDifference(wanted, found) ?? {};
    if (key) throw mismatch(`in ${database}, ${key} had ${was}, and has ${is} after the load`);
  }
  await next.query('template1', `drop database ${workDatabase}`);
}

/** dash has no `pipefail`, and `psql` takes a dump that breaks off for a whole one. */
async function load(next: TemporaryServer, dump: string, filter = ''): Promise<void> {
  const failed = `${sharedPath}/failed`;
  await next.shell(`${next.login}
{ ${dump} --quote-all-identifiers --no-password --port=${ports.old} || : >${failed}; } ${filter} |
  ${psql} --dbname=${workDatabase} >/dev/null
[ ! -e ${failed} ]`);
}

function firstDifference(
  wanted: readonly Row[],
  found: readonly Row[],
): Readonly<Record<'key' | 'was' | 'is', string>> | undefined {
  const values = new Map(found);
  const [key, was = ''] = wanted.find(([name, value]) => values.get(name) !== value) ?? [];
  return key === undefined ? undefined : { key, was, is: values.get(key) ?? 'nothing' };
}

function mismatch(text: string): Error {
  return commandError('load', 'reported', text);
}
