import { isShoalError } from '../../common/pure/errors.ts';
import { decodeSetting, decodeText } from '../../common/pure/text/text.ts';
import { CliError, decoded, usageError } from '../commands/context.ts';
import { replacePrivateFiles, writeFailure } from './private-file.ts';
import { tryLock } from './process-lock.ts';
import { at, textAt } from '../render/json-fields.ts';
import { printable } from '../render/text.ts';
import { deadlines } from '../deadlines.ts';

const fs = process.getBuiltinModule('node:fs');

export const defaultHost = 'unix:///var/run/shoal.sock';
/** The built-in context of the local daemon. */
export const defaultContext = 'default';

/** A daemon's address, with the credentials for a `tcp://` one. Certificates and keys are PEM; empty means none. */
export interface Endpoint {
  readonly host: string;
  /** Further addresses that the user gave. */
  readonly otherHosts?: readonly string[];
  /** The name of the context that the endpoint was read from. */
  readonly context?: string;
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
  const host = target.host ?? (target.context === undefined ? setting('SHOAL_HOST') : '');
  if (host !== '') return endpointAt(host);
  const { current, endpoints } = readContexts();
  const name = target.context ?? (setting('SHOAL_CONTEXT') || current);
  const endpoint = name === defaultContext ? endpointAt(defaultHost) : endpoints.get(name);
  if (endpoint === undefined) throw unknownContext(name);
  return endpoint;
}

/** The flag or variable from which `resolveEndpoint` takes the daemon, with its value. Undefined for the current context. */
export function targetSource({ host, context }: Target): string | undefined {
  if (host) return `--host ${host}`;
  if (context !== undefined) return `--context ${context}`;
  const name = ['SHOAL_HOST', 'SHOAL_CONTEXT'].find((one) => setting(one) !== '');
  return name && `${name}=${setting(name)}`;
}

export function hostsOf({ host, otherHosts = [] }: Endpoint): readonly string[] {
  return [host, ...otherHosts];
}

/** Replaces the addresses with a comma-separated list. A socket's path may contain commas. */
export function withHosts(endpoint: Omit<Endpoint, 'host'>, list: string): Endpoint {
  const [host = '', ...otherHosts] = new Set(list.split(/\s*,\s*(?=\w+:\/\/)/));
  return { ...endpoint, host, otherHosts };
}

/** A remote context and a list of addresses fail over. One address in `--host` means that daemon. */
export function meansCluster({ context, host, otherHosts = [] }: Endpoint): boolean {
  return otherHosts.length > 0 || (context !== undefined && !host.startsWith('unix:'));
}

export function hasLocalDaemon(): boolean {
  return fs.existsSync(defaultHost.slice('unix://'.length));
}

export function usesTls(endpoint: Endpoint): boolean {
  return hostsOf(endpoint).some((host) => !/^(?:unix|ssh):/.test(host));
}

export function unknownContext(name: string): CliError {
  return usageError(`context "${printable(name)}" does not exist; see "shoal context ls"`);
}

function setting(name: string): string {
  return decoded(() => decodeSetting(name, process.env[name] ?? ''));
}

function endpointAt(host: string): Endpoint {
  const endpoint = withHosts({ ca: '', token: '', cert: '', key: '' }, host);
  if (!usesTls(endpoint)) return endpoint;
  const path = setting('SHOAL_CA_FILE');
  const ca = path === '' ? '' : readTrimmed(path, `SHOAL_CA_FILE ${printable(path)}`);
  return { ...endpoint, ca, token: setting('SHOAL_TOKEN') };
}

function readTrimmed(path: string, name: string): string {
  try {
    return decodeText(fs.readFileSync(path)).trim();
  } catch (error) {
    const reason = isShoalError(error) ? error.message : textAt(error, 'code');
    throw usageError(`cannot read ${name}: ${reason}`);
  }
}

/** A directory that an earlier version created under the undecoded name stays in use. */
export function contextsDirectory(): string {
  const { XDG_CONFIG_HOME = '' } = process.env;
  if (XDG_CONFIG_HOME !== '' && fs.existsSync(`${XDG_CONFIG_HOME}/shoal`))
    return `${XDG_CONFIG_HOME}/shoal`;
  return `${setting('XDG_CONFIG_HOME') || `${process.getBuiltinModule('node:os').homedir()}/.config`}/shoal`;
}

/** @throws CliError when the file exists and cannot be read */
export function readContexts(): Contexts {
  const path = `${contextsDirectory()}/contexts.json`;
  try {
    const text = fs.existsSync(path) ? decodeText(fs.readFileSync(path)).trim() : '';
    const content: unknown = JSON.parse(text || '{}');
    const entries = Object.entries(at(content, 'contexts') ?? {}).map(
      ([name, entry]): [string, Endpoint] => {
        const field = (key: keyof Endpoint): string => textAt(entry, key);
        const tls = { ca: field('ca'), cert: field('cert'), key: field('key') };
        const otherHosts = [at(entry, 'otherHosts') ?? []]
          .flat()
          .filter((one) => typeof one === 'string');
        return [
          name,
          { context: name, host: field('host'), otherHosts, token: field('token'), ...tls },
        ];
      },
    );
    return { current: textAt(content, 'current') || defaultContext, endpoints: new Map(entries) };
  } catch (error) {
    // The parser's message would quote the file, which holds tokens.
    const reason = isShoalError(error)
      ? error.message
      : textAt(error, 'code') || 'it is not valid JSON';
    throw new CliError(`cannot read ${path}: ${reason}`, undefined, error);
  }
}

/** Changes the contexts file, and returns its new content. */
export function updateContexts(change: (before: Contexts) => Contexts): Promise<Contexts> {
  return withSettingsLock(async () => {
    const { current, endpoints } = change(readContexts());
    const entries = [...endpoints].map(
      ([name, endpoint]) => [name, { ...endpoint, context: undefined }] as const,
    );
    const text = JSON.stringify({ current, contexts: Object.fromEntries(entries) }, undefined, 2);
    await writePrivateFiles(contextsDirectory(), { 'contexts.json': `${text}\n` });
    return { current, endpoints };
  });
}

/** Keeps concurrent commands from losing each other's changes to the files of `contextsDirectory`. */
export async function withSettingsLock<Result>(work: () => Promise<Result>): Promise<Result> {
  const path = `${contextsDirectory()}/lock`;
  for (const endMs = performance.now() + deadlines.settingsLockMs; performance.now() < endMs;) {
    let release: (() => void) | undefined;
    try {
      fs.mkdirSync(contextsDirectory(), { recursive: true, mode: 0o700 });
      release = tryLock(path);
    } catch {
      // The file system has no links, or the write fails too and says why.
      return await work();
    }
    if (release !== undefined) return await work().finally(release);
    await process.getBuiltinModule('node:timers/promises').setTimeout(20);
  }
  throw new CliError(
    `another command is changing the contexts. If none runs, remove ${printable(path)}`,
  );
}

/** Writes files with mode 0600 into a directory, which it creates with mode 0700 if necessary. */
export async function writePrivateFiles(
  directory: string,
  files: Readonly<Record<string, string>>,
): Promise<void> {
  try {
    fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
    await replacePrivateFiles(
      Object.entries(files).map(([name, text]) => [`${directory}/${name}`, Buffer.from(text)]),
    );
  } catch (error) {
    const reason = writeFailure(error);
    throw new CliError(`cannot write to ${printable(directory)}: ${reason}`, undefined, error);
  }
}
