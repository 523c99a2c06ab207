// Reads the logins of `docker login`.
import { startProgram } from '../../common/platform/programs.ts';
import { canonicalRegistry } from '../../common/pure/images/registry-auth.ts';
import { CliError } from '../commands/context.ts';
import { at, textAt } from '../render/json-fields.ts';
import { printable } from '../render/text.ts';
import { readFailure } from './input.ts';

interface Settings {
  /** The content of `config.json`. */
  readonly config: unknown;
  readonly env: Readonly<Record<string, string | undefined>>;
}

type Credentials = Partial<Record<'username' | 'password' | 'identitytoken', string>>;

/** See `DockerHost.login`. */
export async function dockerLogin(
  { config, env }: Settings,
  registry: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const serveraddress = registry === 'docker.io' ? 'https://index.docker.io/v1/' : registry;
  const entryIn = (section: string): unknown =>
    at(config, section, serveraddress) ??
    Object.entries(at(config, section) ?? {}).find(
      ([key]) => canonicalRegistry(key) === registry,
    )?.[1];
  const helper = textAt(entryIn('credHelpers') ?? at(config, 'credsStore'));
  const found =
    helper === ''
      ? fromFile(entryIn('auths'))
      : await fromHelper({ helper, env }, serveraddress, signal);
  if (!found.password && !found.identitytoken) return undefined;
  const json = JSON.stringify({ ...found, serveraddress });
  return Buffer.from(json).toBase64({ alphabet: 'base64url' });
}

function fromFile(entry: unknown): Credentials {
  const [username, ...rest] = Buffer.from(textAt(entry, 'auth'), 'base64').toString().split(':');
  const identitytoken = textAt(entry, 'identitytoken');
  return {
    username: username || textAt(entry, 'username'),
    password: rest.join(':') || textAt(entry, 'password'),
    ...(identitytoken !== '' && { identitytoken }),
  };
}

async function fromHelper(
  { helper, env }: Pick<Settings, 'env'> & { readonly helper: string },
  server: string,
  signal: AbortSignal,
): Promise<Credentials> {
  const program = `docker-credential-${helper}`;
  const failure = (why: string): CliError =>
    new CliError(printable(`cannot read the login for ${server} from ${program}: ${why}`));
  const child = startProgram(program, ['get'], { env, signal });
  child.stdin.end(server);
  const texts = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name].setEncoding('utf8').on('data', (chunk: string) => (texts[name] += chunk));
  const end = await child.ended;
  signal.throwIfAborted();
  if (end instanceof Error) throw failure(readFailure(end));
  if (end !== 0 && texts.stdout.includes('credentials not found')) return {};
  if (end !== 0) throw failure((texts.stderr || texts.stdout).trim().slice(0, 200) || 'it failed');
  try {
    const answer: unknown = JSON.parse(texts.stdout);
    const username = textAt(answer, 'Username');
    const password = textAt(answer, 'Secret');
    return username === '<token>' ? { identitytoken: password } : { username, password };
  } catch {
    throw failure('its response is not JSON');
  }
}
