import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';

import { jwtAuthenticator, nkeyAuthenticator, type ConnectionOptions } from 'nats';

import { isShoalError, ShoalError } from '../../../../common/pure/errors.ts';
import { decodeText } from '../../../../common/pure/text/text.ts';
import type { NatsLogin, NatsSecret, NatsSettings } from './settings.ts';

export type Credentials = Pick<ConnectionOptions, 'user' | 'pass' | 'token' | 'authenticator'> & {
  readonly tls?: { readonly ca?: string; readonly cert?: string; readonly key?: string };
};

/**
 * Reads and checks the login and TLS files.
 * @throws ShoalError `invalidArgument` that names the option and never the file's content
 */
export async function readCredentials(settings: NatsSettings): Promise<Credentials> {
  const login = settings.login === undefined ? {} : await readLogin(settings.login);
  return settings.requiresTls ? { ...login, tls: await readTls(settings) } : login;
}

async function readLogin(login: NatsLogin): Promise<Credentials> {
  const text = await readSecret(login.secret);
  if (login.kind === 'password') return { user: login.user, pass: text };
  if (login.kind === 'token') return { token: text };
  const seed = new TextEncoder().encode(/^\s*(SU[A-Z2-7]{56})\s*$/m.exec(text)?.[1]);
  check(login.secret, 'holds no valid seed of a user nkey (SU…)', nkeyAuthenticator(seed));
  if (login.kind === 'nkey') return { authenticator: nkeyAuthenticator(seed) };
  const jwt = /^\s*(eyJ[\w-]+\.[\w-]+\.[\w-]+)\s*$/m.exec(text)?.[1];
  if (jwt === undefined) throw badFile(login.secret, 'holds no user JWT');
  return { authenticator: jwtAuthenticator(jwt, seed) };
}

async function readTls({ ca, client }: NatsSettings): Promise<NonNullable<Credentials['tls']>> {
  const tls: { ca?: string; cert?: string; key?: string } = {};
  if (ca !== undefined) {
    const pem = await readSecret(ca);
    check(ca, 'holds no PEM certificate', () => new X509Certificate(pem));
    tls.ca = pem;
  }
  if (client === undefined) return tls;
  const cert = await readSecret(client.cert);
  const key = await readSecret(client.key);
  check(client.cert, 'holds no PEM certificate', () => new X509Certificate(cert));
  const problem = `is not the unencrypted PEM key of ${client.cert.option}`;
  check(client.key, problem, () => createSecureContext({ cert, key }));
  return { ...tls, cert, key };
}

/** Returns a file's text without the white space around it. */
async function readSecret(secret: NatsSecret): Promise<string> {
  if (typeof secret === 'string') return secret;
  const text = await readFile(secret.path)
    .then((bytes) => decodeText(bytes).trim())
    .catch((error: unknown) => {
      if (isShoalError(error)) throw badFile(secret, `cannot be read: ${error.message}`);
      throw badFile(secret, `cannot be read (${(error as NodeJS.ErrnoException).code})`);
    });
  if (text === '') throw badFile(secret, 'is empty');
  return text;
}

/** Runs `parse` and discards its error, which might quote the secret. */
function check(secret: NatsSecret, problem: string, parse: () => unknown): void {
  try {
    parse();
  } catch {
    throw badFile(secret, problem);
  }
}

function badFile(secret: NatsSecret, problem: string): ShoalError {
  const source = typeof secret === 'string' ? 'the NATS login' : `${secret.option} ${secret.path}`;
  return new ShoalError('invalidArgument', `${source} ${problem}`);
}
