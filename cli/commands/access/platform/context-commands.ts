/** The verbs of `shoal context`, which edit the user's contexts file. */
import { CliError, type CommandContext, usageError } from '../../context.ts';
import { readText } from '../../read-text.ts';
import {
  defaultContext,
  defaultHost,
  type Endpoint,
  readContexts,
  unknownContext,
  hostsOf,
  meansCluster,
  updateContexts,
  usesTls,
  withHosts,
} from '../../../platform/contexts.ts';
import { isPlainTable, renderList } from '../../../render/format.ts';
import { printable } from '../../../render/text.ts';
import { forgetKnown, parseKnown, readKnown, saveKnown } from '../../../platform/known-managers.ts';
import { learnManagers, ManagerDirectory } from '../../../platform/manager-directory.ts';
import { checkEndpoint } from '../../../platform/transport.ts';
import { managerNames, testManagers } from './learn-managers.ts';
import { isClusterName } from '../../../../common/pure/cluster/cluster-name.ts';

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

/** `create`: copies the credentials into the contexts file, and learns the managers if one responds. */
export async function runContextCreate(
  context: CommandContext,
  { name, host, flags }: NewContext,
  signal: AbortSignal,
): Promise<void> {
  if (!isClusterName(name))
    throw usageError('a context name has up to 64 letters, digits, "_", "." and "-"');
  const checkName = (endpoints: ReadonlyMap<string, Endpoint>): void => {
    if (name === defaultContext || endpoints.has(name))
      throw new CliError(`context "${name}" already exists`);
  };
  checkName(readContexts().endpoints);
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
  const login = {
    ca: await read(flags.ca ?? bundled('ca.pem'), 'CERTIFICATE'),
    cert: await read(bundled('cert.pem'), 'CERTIFICATE'),
    key: await read(bundled('key.pem'), 'PRIVATE KEY'),
    token: await read(flags.tokenFile),
  };
  const endpoint = withHosts({ ...login, context: name }, host);
  checkLogin(endpoint);
  await updateContexts(({ current, endpoints }) => {
    checkName(endpoints);
    return { current, endpoints: new Map(endpoints).set(name, endpoint) };
  });
  context.out(`${name}\n`);
  if (!meansCluster(endpoint)) return;
  const directory = new ManagerDirectory(endpoint, parseKnown());
  await saveKnown(endpoint, directory.known);
  try {
    await learnManagers(directory, signal);
    context.err(await testManagers(directory, signal));
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    context.err(`WARNING: the context is saved, but does not work yet: ${error.message}\n`);
  }
}

function checkLogin(endpoint: Endpoint): void {
  checkEndpoint(endpoint);
  if (usesTls(endpoint) && endpoint.token === '' && endpoint.cert === '')
    throw usageError('a tcp:// address needs --token-file or --bundle');
}

/** `update`: tests the managers again. With an address, the context then means the cluster that responds there. */
export async function runContextUpdate(
  context: CommandContext,
  { name, host }: { readonly name: string; readonly host: string | undefined },
  signal: AbortSignal,
): Promise<void> {
  if (name === defaultContext) throw usageError('the default context cannot be changed');
  const before = readContexts().endpoints.get(name);
  if (before === undefined) throw unknownContext(name);
  const endpoint = host === undefined ? before : withHosts(before, host);
  checkLogin(endpoint);
  const directory = new ManagerDirectory(endpoint, host === undefined ? undefined : parseKnown());
  if (meansCluster(endpoint)) await learnManagers(directory, signal);
  if (hostsOf(endpoint).join(',') !== hostsOf(before).join(','))
    await updateContexts(({ current, endpoints }) => ({
      current,
      endpoints: new Map(endpoints).set(name, endpoint),
    }));
  await saveKnown(endpoint, directory.known);
  if (endpoint.host !== before.host) await forgetKnown(before);
  context.out(`${name}\n`);
  context.err(await testManagers(directory, signal));
}

/** `ls`: the table marks the current context with a `*`. A template gets the bare name and `.Current`. */
export function runContextLs(context: CommandContext, format: string | undefined): void {
  const { current, endpoints } = readContexts();
  const isPlain = isPlainTable(format);
  const managers = (endpoint?: Endpoint): string =>
    managerNames((endpoint && readKnown(endpoint))?.managers ?? []);
  const row = (name: string, host: string, login: string): (string | boolean)[] =>
    isPlain
      ? [name === current ? `${name} *` : name, host, login]
      : [name, host, login, name === current, managers(endpoints.get(name))];
  const rows = [...endpoints].map(([name, { host, token, cert }]) =>
    row(
      name,
      host,
      host.startsWith('ssh:') ? 'ssh' : token === '' ? cert && 'certificate' : 'token',
    ),
  );
  const fields = ['Name', 'Host', 'Login', ...(isPlain ? [] : ['Current', 'Managers'])];
  context.out(renderList(fields, [row(defaultContext, defaultHost, ''), ...rows], format));
}

export async function runContextUse(context: CommandContext, name: string): Promise<void> {
  await updateContexts(({ endpoints }) => {
    if (name !== defaultContext && !endpoints.has(name)) throw unknownContext(name);
    return { current: name, endpoints };
  });
  context.out(`${name}\n`);
  if (context.variable('SHOAL_HOST')) context.err('SHOAL_HOST is set, and overrides the context\n');
}

/** `rm`: removing the current context makes `default` the current one. */
export async function runContextRm(context: CommandContext, name: string): Promise<void> {
  if (name === defaultContext) throw usageError('the default context cannot be removed');
  const endpoint = readContexts().endpoints.get(name);
  if (endpoint === undefined) throw unknownContext(name);
  await updateContexts(({ current, endpoints }) => ({
    current: current === name ? defaultContext : current,
    endpoints: new Map([...endpoints].filter(([other]) => other !== name)),
  }));
  await forgetKnown(endpoint);
  context.out(`${name}\n`);
}
