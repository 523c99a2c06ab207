import { existsSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { invalid } from '../../common/pure/errors.ts';

interface Choice {
  readonly dataRoot: string;
  readonly warnings: readonly string[];
}

/**
 * Chooses the data root. Version 0.2.0 took the option literally, so a node may keep its data under a
 * name with a carriage return, a space or quotes. Such a directory stays in use.
 * @param typed the option's value before decoding
 * @param decode returns the absolute path that the value means today
 * @throws ShoalError `invalidArgument` if the node would start empty beside such a directory
 */
export function chooseDataRoot(option: string, typed: string, decode: () => string): Choice {
  const literal = resolve(typed);
  if (typed !== '' && isDataRoot(literal)) {
    const isPlain = typed === plainName(typed) && !/^[~$]|[\p{Cc}\uFFFD]/u.test(typed);
    const warning = `${option} is taken literally, because ${quoted(literal)} holds this node's data; stop the daemon, rename the directory and correct ${option}`;
    return { dataRoot: literal, warnings: isPlain ? [] : [warning] };
  }
  const dataRoot = decode();
  const other = isDataRoot(dataRoot) ? undefined : lookalikes(dataRoot).find(isDataRoot);
  if (other === undefined) return { dataRoot, warnings: [] };
  throw invalid(
    `${option} ${quoted(dataRoot)} holds no data, but ${quoted(other)} does; rename that directory to keep the node's state, or move it away to start empty`,
  );
}

function isDataRoot(path: string): boolean {
  return existsSync(`${path}/VERSION`);
}

/** The directories that other spellings of the absolute `path` have created. */
function lookalikes(path: string): readonly string[] {
  const names = path.split('/').filter((name) => name !== '');
  // A value that starts with a space, a quote or a byte order mark was a relative path.
  const relative = entriesLike(process.cwd(), '');
  let found = ['/', ...relative];
  for (const name of names) found = found.flatMap((parent) => entriesLike(parent, name));
  // After a final slash or an empty value, the carriage return became a directory of its own.
  return [...relative, ...found, ...found.flatMap((parent) => entriesLike(parent, ''))];
}

function entriesLike(parent: string, name: string): readonly string[] {
  try {
    const entries = readdirSync(parent).filter((entry) => plainName(entry) === name);
    return entries.map((entry) => join(parent, entry));
  } catch {
    // A parent may be missing, or searchable without being readable.
    return name === '' ? [] : [join(parent, name)];
  }
}

function plainName(name: string): string {
  return name.replace(/^[\s\u200B"'“‘]+|[\s\u200B"'”’]+$/g, '');
}

/** Quotes a path with its invisible characters escaped. */
function quoted(path: string): string {
  return JSON.stringify(path).replace(
    /[^\S ]|\p{C}/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
