import { resolve } from 'node:path';

import { invalid } from '../../common/pure/errors.ts';
import { decodeValue } from '../../common/pure/text/text.ts';
import type {
  NatsLogin,
  NatsSecret,
  NatsServer,
  NatsSettings,
  OptionFile,
} from '../../manager/reports/events/nats/settings.ts';

type Suffix =
  | 'url'
  | 'user'
  | 'password-file'
  | 'token-file'
  | 'creds'
  | 'nkey'
  | 'ca'
  | 'cert'
  | 'key'
  | 'prefix'
  | 'jetstream';
type NatsFlag = `--nats-${Suffix}`;
type OptionFacts = Readonly<Record<'variable' | 'value' | 'fallback' | 'help', string>>;

/** Returns an option's value, and the flag or variable that supplied it. */
type Give = (flag: NatsFlag) => {
  readonly text: string;
  readonly name: string;
  readonly isDefault: boolean;
};
type Environment = Readonly<Record<string, string | undefined>>;

function option(variable: string, value: string, help: string, fallback = ''): OptionFacts {
  return { variable, value, fallback, help };
}

/** No flag takes a password or token, because every user of the host can read a command line. */
export const natsOptions: Readonly<Record<NatsFlag, OptionFacts>> = {
  '--nats-url': option(
    'SHOAL_NATS_URL',
    'URL,…',
    "NATS servers (nats://HOST:PORT or tls://HOST:PORT) that get the cluster's events; off unless given",
  ),
  '--nats-user': option('SHOAL_NATS_USER', 'NAME', 'NATS user name'),
  '--nats-password-file': option(
    'SHOAL_NATS_PASSWORD_FILE',
    'FILE',
    "File with that user's password; or set SHOAL_NATS_PASSWORD",
  ),
  '--nats-token-file': option(
    'SHOAL_NATS_TOKEN_FILE',
    'FILE',
    'File with a NATS token; or set SHOAL_NATS_TOKEN',
  ),
  '--nats-creds': option('SHOAL_NATS_CREDS', 'FILE', 'NATS credentials file (user JWT and seed)'),
  '--nats-nkey': option('SHOAL_NATS_NKEY', 'FILE', 'File with the seed of a user nkey'),
  '--nats-ca': option('SHOAL_NATS_CA', 'FILE', "CA certificates for the NATS servers' TLS"),
  '--nats-cert': option('SHOAL_NATS_CERT', 'FILE', 'TLS client certificate for NATS'),
  '--nats-key': option('SHOAL_NATS_KEY', 'FILE', 'The private key of --nats-cert'),
  '--nats-prefix': option(
    'SHOAL_NATS_PREFIX',
    'WORD',
    'First token of the subjects. Clusters that share a NATS account need different ones',
    'shoal',
  ),
  '--nats-jetstream': option(
    'SHOAL_NATS_JETSTREAM',
    'MODE',
    'on, off, or auto: use JetStream if the server has it',
    'auto',
  ),
};

/**
 * Reads the NATS options; undefined without `--nats-url`.
 * @throws ShoalError `invalidArgument`. Its message never quotes a URL, which may hold a password.
 */
export function parseNatsSettings(give: Give, env: Environment): NatsSettings | undefined {
  const { text, name } = give('--nats-url');
  if (text.trim() === '') {
    const flags = (Object.keys(natsOptions) as NatsFlag[]).filter((flag) => flag !== '--nats-url');
    const stray = flags.map(give).find(({ isDefault }) => !isDefault);
    if (stray !== undefined) throw invalid(`${stray.name} needs --nats-url`);
    return undefined;
  }
  const urls = text
    .split(',')
    .map((url, index) => parseUrl(url.trim(), `${name}: URL ${index + 1}`));
  const ca = fileOf(give, 'ca');
  const cert = fileOf(give, 'cert');
  const key = fileOf(give, 'key');
  if ((cert === undefined) !== (key === undefined))
    throw invalid('give both --nats-cert and --nats-key, or neither');
  return Object.freeze({
    servers: urls.map(({ server }) => server),
    login: parseLogin(give, env, urls),
    requiresTls: urls.some(({ isTls }) => isTls) || ca !== undefined || cert !== undefined,
    ca,
    client: cert && key && { cert, key },
    prefix: parsePrefix(give),
    jetStream: parseJetStream(give),
  });
}

interface NatsUrl {
  readonly server: NatsServer;
  readonly isTls: boolean;
  readonly login: NatsLogin | undefined;
}

function parseUrl(text: string, what: string): NatsUrl {
  const url = URL.parse(text.includes('://') ? text : `nats://${text}`);
  if (url !== null && url.protocol !== 'nats:' && url.protocol !== 'tls:')
    throw invalid(`${what} has an unsupported scheme; give nats:// or tls://`);
  const isHost = url !== null && /^([\w.-]+|\[[\da-f:.]+\])$/i.test(url.hostname);
  if (!isHost || url.port === '0' || !['', '/'].includes(url.pathname + url.search + url.hash))
    throw invalid(
      `${what} is not valid; give nats://HOST:PORT, and percent-encode a password in it`,
    );
  const server = { host: url.hostname.replaceAll(/[[\]]/g, ''), port: Number(url.port || 4222) };
  return { server, isTls: url.protocol === 'tls:', login: loginOfUrl(url, what) };
}

/** As in other NATS clients, a user name without a password is a token. */
function loginOfUrl({ username, password }: URL, what: string): NatsLogin | undefined {
  if (username === '') return undefined;
  try {
    const user = decodeURIComponent(username);
    if (password === '') return { kind: 'token', secret: user };
    return { kind: 'password', user, secret: decodeURIComponent(password) };
  } catch {
    throw invalid(`${what} has a "%" in its login that is not percent-encoded; write %25`);
  }
}

function parseLogin(give: Give, env: Environment, urls: readonly NatsUrl[]): NatsLogin | undefined {
  const user = give('--nats-user').text;
  const password = secretOf(fileOf(give, 'password-file'), 'SHOAL_NATS_PASSWORD', env);
  if ((user === '') !== (password === undefined))
    throw invalid('give --nats-user together with --nats-password-file or SHOAL_NATS_PASSWORD');
  const token = secretOf(fileOf(give, 'token-file'), 'SHOAL_NATS_TOKEN', env);
  const creds = fileOf(give, 'creds');
  const nkey = fileOf(give, 'nkey');
  const logins = urls.flatMap(({ login }) => login ?? []);
  if (password !== undefined) logins.push({ kind: 'password', user, secret: password });
  if (token !== undefined) logins.push({ kind: 'token', secret: token });
  if (creds !== undefined) logins.push({ kind: 'creds', secret: creds });
  if (nkey !== undefined) logins.push({ kind: 'nkey', secret: nkey });
  if (new Set(logins.map((login) => JSON.stringify(login))).size > 1) {
    const kinds = logins.map(({ kind }) => kind).join(', ');
    throw invalid(`NATS has several logins (${kinds}); give one, for all servers`);
  }
  return logins[0];
}

function secretOf(
  file: OptionFile | undefined,
  variable: string,
  env: Environment,
): NatsSecret | undefined {
  const text = decodeValue(variable, env[variable] ?? '');
  if (text === '') return file;
  if (file !== undefined) throw invalid(`give ${file.option} or ${variable}, not both`);
  return text;
}

function fileOf(give: Give, suffix: Suffix): OptionFile | undefined {
  const { text, name } = give(`--nats-${suffix}`);
  return text === '' ? undefined : { option: name, path: resolve(text) };
}

function parsePrefix(give: Give): string {
  const { text, name } = give('--nats-prefix');
  if (/^[\w-]{1,64}$/.test(text)) return text;
  throw invalid(
    `${name} "${text}" is not a subject token; give up to 64 letters, digits, "-" and "_"`,
  );
}

function parseJetStream(give: Give): NatsSettings['jetStream'] {
  const { text, name } = give('--nats-jetstream');
  if (text === 'auto' || text === 'on' || text === 'off') return text;
  throw invalid(`${name} "${text}" is not a mode; give auto, on or off`);
}
