/** The verbs of `shoal context`, which edit the user's contexts file and call no daemon. */
import { CliError, type CommandContext, usageError } from '../../context.ts';
import { readText } from '../../read-text.ts';
import {
  defaultContext,
  defaultHost,
  type Endpoint,
  readContexts,
  unknownContext,
  writeContexts,
} from '../../../platform/contexts.ts';
import { isPlainTable, renderList } from '../../../render/format.ts';
import { printable } from '../../../render/text.ts';
import { openTransport } from '../../../platform/transport.ts';

const fileBytesMax = 262_144;

export interface ContextFlags {
  readonly ca?: string;
  readonly tokenFile?: string;
  readonly bundle?: string;
}

interface NewContext {
  readonly name: string;
  readonly host: string;
  readonly flags: ContextFlags;
}

/** `create`: copies the credentials into the contexts file. */
export async function runContextCreate(
  context: CommandContext,
  { name, host, flags }: NewContext,
  signal: AbortSignal,
): Promise<void> {
  if (!/^[a-z0-9][\w.-]{0,63}$/i.test(name))
    throw usageError('a context name has up to 64 letters, digits, "_", "." and "-"');
  const { current, endpoints } = readContexts();
  if (name === defaultContext || endpoints.has(name))
    throw new CliError(`context "${name}" already exists`);
  const read = async (path: string | undefined, marker = ''): Promise<string> => {
    if (path === undefined) return '';
    // The argument of --token-file may be the token itself, typed by mistake.
    const shown = marker === '' ? '--token-file' : printable(path);
    const file = { path, name: shown, bytesMax: fileBytesMax };
    const text = (await readText(context, file, signal)).trim();
    if (text !== '' && text.includes(marker)) return text;
    throw usageError(`${shown} holds no ${marker.toLowerCase() || 'token'}`);
  };
  const bundled = (file: string): string | undefined =>
    flags.bundle === undefined ? undefined : `${flags.bundle}/${file}`;
  const endpoint: Endpoint = {
    host,
    ca: await read(flags.ca ?? bundled('ca.pem'), 'CERTIFICATE'),
    cert: await read(bundled('cert.pem'), 'CERTIFICATE'),
    key: await read(bundled('key.pem'), 'PRIVATE KEY'),
    token: await read(flags.tokenFile),
  };
  openTransport(endpoint).agent.destroy();
  if (!/^(?:unix|ssh):/.test(host) && endpoint.token === '' && endpoint.cert === '')
    throw usageError('a tcp:// address needs --token-file or --bundle');
  await writeContexts({ current, endpoints: new Map(endpoints).set(name, endpoint) });
  context.out(`${name}\n`);
}

/** `ls`: the table marks the current context with a `*`. A template gets the bare name and `.Current`. */
export function runContextLs(context: CommandContext, format: string | undefined): void {
  const { current, endpoints } = readContexts();
  const isPlain = isPlainTable(format);
  const row = (name: string, host: string, login: string): (string | boolean)[] =>
    isPlain
      ? [name === current ? `${name} *` : name, host, login]
      : [name, host, login, name === current];
  const rows = [...endpoints].map(([name, { host, token, cert }]) =>
    row(
      name,
      host,
      host.startsWith('ssh:') ? 'ssh' : token === '' ? cert && 'certificate' : 'token',
    ),
  );
  const fields = ['Name', 'Host', 'Login', ...(isPlain ? [] : ['Current'])];
  context.out(renderList(fields, [row(defaultContext, defaultHost, ''), ...rows], format));
}

export async function runContextUse(context: CommandContext, name: string): Promise<void> {
  const { endpoints } = readContexts();
  if (name !== defaultContext && !endpoints.has(name)) throw unknownContext(name);
  await writeContexts({ current: name, endpoints });
  context.out(`${name}\n`);
  if (context.variable('SHOAL_HOST')) context.err('SHOAL_HOST is set, and overrides the context\n');
}

/** `rm`: removing the current context makes `default` the current one. */
export async function runContextRm(context: CommandContext, name: string): Promise<void> {
  if (name === defaultContext) throw usageError('the default context cannot be removed');
  const { current, endpoints } = readContexts();
  const rest = new Map(endpoints);
  if (!rest.delete(name)) throw unknownContext(name);
  await writeContexts({ current: current === name ? defaultContext : current, endpoints: rest });
  context.out(`${name}\n`);
}
