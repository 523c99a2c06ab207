import { CliError, usageError } from './commands/context.ts';
import { writePrivateFile } from './private-file.ts';
import { at, textAt } from './render/json-fields.ts';
import { printable } from './render/text.ts';

const fs = process.getBuiltinModule('node:fs');

export const defaultHost = 'unix:///var/run/shoal.sock';
/** The built-in context of the local daemon. */
export const defaultContext = 'default';

/** A daemon's address, with the credentials for a `tcp://` one. Certificates and keys are PEM; empty means none. */
export interface Endpoint {
  readonly host: string;
  readonly ca: string;
  readonly token: string;
  readonly cert: string;
  readonly key: string;
}

/** The daemon that the command line names, by `--host` or `--context`. */
export interface Target {
  readonly host?: string | undefined;
  readonly context?: string | undefined;
}

/** The content of the user's contexts file. */
export interface Contexts {
  readonly current: string;
  readonly endpoints: ReadonlyMap<string, Endpoint>;
}

/**
 * Chooses the daemon: `--host`, `--context`, SHOAL_HOST, SHOAL_CONTEXT and the current context, in that order.
 * @throws CliError for an unknown context or a file that cannot be read
 */
export function resolveEndpoint(target: Target): Endpoint {
  const { SHOAL_HOST = '', SHOAL_CONTEXT = '' } = process.env;
  const host = target.host ?? (target.context === undefined ? SHOAL_HOST : '');
  if (host !== '') return endpointAt(host);
  const { current, endpoints } = readContexts();
  const name = target.context ?? (SHOAL_CONTEXT || current);
  const endpoint = name === defaultContext ? endpointAt(defaultHost) : endpoints.get(name);
  if (endpoint === undefined) throw unknownContext(name);
  return endpoint;
}

export function unknownContext(name: string): CliError {
  return usageError(`context "${printable(name)}" does not exist; see "shoal context ls"`);
}

function endpointAt(host: string): Endpoint {
  const { SHOAL_TOKEN = '', SHOAL_CA_FILE = '' } = host.startsWith('unix:') ? {} : process.env;
  try {
    const ca = SHOAL_CA_FILE === '' ? '' : fs.readFileSync(SHOAL_CA_FILE, 'utf8').trim();
    return { host, ca, token: SHOAL_TOKEN.trim(), cert: '', key: '' };
  } catch (error) {
    throw usageError(`cannot read SHOAL_CA_FILE ${SHOAL_CA_FILE}: ${textAt(error, 'code')}`);
  }
}

function contextsDirectory(): string {
  const { XDG_CONFIG_HOME = '' } = process.env;
  return `${XDG_CONFIG_HOME || `${process.getBuiltinModule('node:os').homedir()}/.config`}/shoal`;
}

/** @throws CliError when the file exists and cannot be read */
export function readContexts(): Contexts {
  const path = `${contextsDirectory()}/contexts.json`;
  try {
    const text = fs.existsSync(path) ? fs.readFileSync(path, 'utf8').trim() : '';
    const content: unknown = JSON.parse(text || '{}');
    const entries = Object.entries(at(content, 'contexts') ?? {}).map(
      ([name, entry]): [string, Endpoint] => {
        const field = (key: keyof Endpoint): string => textAt(entry, key);
        const tls = { ca: field('ca'), cert: field('cert'), key: field('key') };
        return [name, { host: field('host'), token: field('token'), ...tls }];
      },
    );
    return { current: textAt(content, 'current') || defaultContext, endpoints: new Map(entries) };
  } catch (error) {
    // The parser's message would quote the file, which holds tokens.
    const reason = textAt(error, 'code') || 'it is not valid JSON';
    throw new CliError(`cannot read ${path}: ${reason}`, undefined, error);
  }
}

export async function writeContexts({ current, endpoints }: Contexts): Promise<void> {
  const text = JSON.stringify({ current, contexts: Object.fromEntries(endpoints) }, undefined, 2);
  await writePrivateFiles(contextsDirectory(), { 'contexts.json': `${text}\n` });
}

/** Writes files with mode 0600 into a directory, which it creates with mode 0700 if necessary. */
export async function writePrivateFiles(
  directory: string,
  files: Readonly<Record<string, string>>,
): Promise<void> {
  try {
    fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
    for (const [name, text] of Object.entries(files))
      await writePrivateFile(`${directory}/${name}`, Buffer.from(text));
  } catch (error) {
    const reason = error instanceof CliError ? error.message : textAt(error, 'code');
    throw new CliError(`cannot write to ${printable(directory)}: ${reason}`, undefined, error);
  }
}
