// Runs PostgreSQL's programs in a container.
import { isShoalError, refused } from '../../../common/pure/errors.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { decodeUtf8 } from '../../../common/pure/text/utf8.ts';
import { commandError } from '../command-error.ts';
import type { BackupContainers } from '../port.ts';

/** Room for the names of about half a million tables. */
const answerBytesMax = 33_554_432;

export const psql = 'psql -XAtqw -v ON_ERROR_STOP=1 -v VERBOSITY=terse';

/** Runs a script for `sh -e`, and returns its output. An error quotes what the script has reported. */
export type Shell = (script: string) => Promise<string>;

/** Runs statements in a database. Each row of their results must have two columns. */
export type Query = (database: string, sql: string) => Promise<readonly Row[]>;
export type Row = readonly [key: string, value: string];

export function shellIn(
  containers: Pick<BackupContainers, 'output'>,
  containerId: string,
  signal: AbortSignal,
): Shell {
  return async (script) => {
    const parts = [];
    let length = 0;
    try {
      for await (const bytes of containers.output(containerId, `set -e\n${script}`, signal)) {
        length += bytes.length;
        if (length > answerBytesMax) throw refused('the database has too many tables to compare');
        parts.push(bytes);
      }
    } catch (error) {
      if (!isShoalError(error) || !error.fields['outputLength']) throw error;
      const output = error.message.slice(-Number(error.fields['outputLength']));
      throw commandError('load', 'reported', output);
    }
    return decodeUtf8(concatBytes(parts));
  };
}

/** @param login shell text that exports libpq's variables. A name in `PGDATABASE` is never read as a connection string. */
export function queryWith(shell: Shell, login: string): Query {
  return async (database, sql) => {
    const variables = `PGCLIENTENCODING=UTF8 PGDATABASE=${shellQuote(database)}`;
    const script = `${login}\nprintf '%s\\n' ${shellQuote(sql)} | ${variables} ${psql} -z -0`;
    const fields = (await shell(script)).matchAll(/([^\0]*)\0([^\0]*)\0/g);
    return fields.map(([, key = '', value = '']): Row => [key, value]).toArray();
  };
}

export function valuesOf(rows: readonly Row[], wanted: string): readonly string[] {
  return rows.flatMap(([key, value]) => (key === wanted ? value : []));
}
