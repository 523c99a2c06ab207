// Finds the password of a Redis or Valkey. The server overwrites its own arguments and environment, so they come from the engine.
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { ContainerStart } from '../../../../common/platform/engine/volume-client.ts';
import { holdDirect, pathIn } from '../trees/beneath.ts';

const most = { files: 16, fileBytes: 262_144, logins: 12 };
const namedFile = /(?<=^|[\s"'=<])(?:\/run\/secrets\/[\w./-]+|[\w./-]+\.(?:conf|acl|sh)\b)/g;
const passwordFile = /(?<=PASS\w{0,9}_FILE=|\bcat )\/[\w./-]+/g;
/** Likeliest first: a usual variable, argument or one-line file, a directive, any other secret variable, and a user of an ACL. */
const passwordForms = [
  /^(?:(?:REDIS|VALKEY)(?:CLI_AUTH|_PASS|_PASSWORD)=|FILE=|--requirepass\n)(.+)/gm,
  /\brequirepass[ \t]+(?:"([^"\n]+)"|'(.+?)'|([^\s"']+))/g,
  /^(?=\w*(?:PASS|AUTH|SECRET|PW))\w+=(.+)/gim,
  /\buser\s(\S{1,99})\s(?:(?!\buser\s)[^>]){1,200}>(\S+)/g,
];

/** The container's arguments and variables, and the files that they name, without comments. */
export async function settingsOf(proc: string, start: ContainerStart): Promise<string> {
  const own = [...start.words, ...start.env].join('\n');
  const texts = [own];
  const paths = new Set(own.match(passwordFile)).union(new Set(own.match(namedFile)));
  for (const path of paths.values().take(most.files)) {
    await using file = await holdDirect(resolve('/', start.directory, path), `${proc}/root/`);
    const status = await file?.stat();
    if (!file || !status?.isFile() || status.size === 0 || status.size > most.fileBytes) continue;
    const text = (await readFile(pathIn(file), 'utf8')).trim();
    texts.push(text.includes('\n') ? text.replaceAll(/^[ \t]*#.*/gm, '') : `FILE=${text}`);
    for (const next of texts.at(-1)?.match(namedFile) ?? []) paths.add(next);
  }
  // A shell gives the server the values of the variables that its script names.
  const variable = /\brequirepass[ \t]+"?\$\{?(\w+)/.exec(texts.join('\n'))?.[1];
  const value = start.env
    .find((one) => one.startsWith(`${variable}=`))
    ?.replace(/^\w+/, 'REDISCLI_AUTH');
  return [...texts, value].join('\n');
}

/** An inline `AUTH` command for each likely password. */
export function loginCommands(settings: string): readonly string[] {
  const matches = passwordForms.flatMap((form) => [...settings.matchAll(form).take(most.logins)]);
  const logins = matches.map(
    ([, ...words]) => `AUTH ${words.filter(Boolean).map(quoted).join(' ')}`,
  );
  return [...new Set(logins)].filter(({ length }) => length < 4096).slice(0, most.logins);
}

function quoted(word: string): string {
  return `"${word.replaceAll(/["\\]/g, String.raw`\$&`)}"`;
}
