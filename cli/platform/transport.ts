import type { Agent, ClientRequest, OutgoingHttpHeaders, RequestOptions } from 'node:http';
import type { checkServerIdentity } from 'node:tls';

import { usageError } from '../commands/context.ts';
import { type Endpoint, hostsOf } from './contexts.ts';
import { printable } from '../render/text.ts';
import { sshDialer } from './ssh-dial.ts';
import { SshLogins } from './ssh-logins.ts';

/** The longest path of a unix socket, in bytes (108 with the closing zero). */
const socketPathBytesMax = 107;
const agentOptions = { keepAlive: true, maxSockets: 32 };

/** Opens HTTP requests to one daemon, over its unix socket, TLS or ssh. */
export interface Transport {
  readonly host: string;
  readonly agent: Agent;
  /** True if the daemon is the client's own Docker Engine. */
  readonly isEngine?: boolean;
  request(
    options: Omit<RequestOptions, 'headers'> & { readonly headers: OutgoingHttpHeaders },
  ): ClientRequest;
  /** Releases what the transport holds besides the agent's connections. */
  close?(): void;
}

export interface TransportOptions {
  /** ssh fails rather than ask the user. */
  readonly isBatch?: boolean;
  /** The server's certificate must have one of these names, in place of the address's. */
  readonly names?: readonly string[] | undefined;
}

/** Connects to the endpoint's first address. @throws CliError if the address or the token is malformed */
export function openTransport(endpoint: Endpoint, options: TransportOptions = {}): Transport {
  const { host } = endpoint;
  if (host.startsWith('unix:')) return unixTransport(host);
  if (!host.startsWith('ssh://')) return tlsTransport(endpoint, options.names);
  const logins = new SshLogins(undefined, options.isBatch);
  return { ...sshTransport(host, logins), close: () => logins[Symbol.dispose]() };
}

/** @throws CliError if any address or the token is malformed */
export function checkEndpoint(endpoint: Endpoint): void {
  for (const host of hostsOf(endpoint)) openTransport({ ...endpoint, host }).agent.destroy();
}

function unixTransport(host: string): Transport {
  const socketPath = host.slice('unix://'.length);
  if (!host.startsWith('unix:///') || socketPath.includes('\0')) throw badHost(host);
  if (Buffer.byteLength(socketPath) > socketPathBytesMax) {
    throw usageError(
      `--host (or SHOAL_HOST) has a path longer than ${socketPathBytesMax} bytes; give a shorter one`,
    );
  }
  // `import 'node:http'` runs every lazy getter of the module and costs 37 ms; this costs 4.
  const http = process.getBuiltinModule('node:http');
  const agent = new http.Agent(agentOptions);
  // Without an empty `servername`, Node.js derives one from the Host header, which takes 4 ms.
  const fixed = { agent, socketPath, servername: '' };
  return {
    host,
    agent,
    request: (options) =>
      http.request({ ...options, ...fixed, headers: { ...options.headers, Host: 'shoal' } }),
  };
}

function tlsTransport(
  { host, ca, token, cert, key }: Endpoint,
  names: TransportOptions['names'],
): Transport {
  const match = /^(?:tcp|https):\/\/(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d{1,5})\/?$/i.exec(host);
  const address = { host: match?.[1] ?? match?.[2], port: Number(match?.[3]) };
  if (address.host === undefined || address.port > 65_535) throw badHost(host);
  if (!/^[\w-]*$/.test(token))
    throw usageError('the token is malformed; give what "shoal token create" printed');
  const https = process.getBuiltinModule('node:https');
  const agent = new https.Agent({
    ...agentOptions,
    ...(names === undefined ? {} : { checkServerIdentity: acceptAnyOf(names) }),
    ...(ca === '' ? {} : { ca }),
    ...(cert === '' ? {} : { cert, key }),
  });
  const login = token === '' ? {} : { Authorization: `Bearer ${token}` };
  return {
    host,
    agent,
    request: (options) =>
      https.request({ ...options, ...address, agent, headers: { ...options.headers, ...login } }),
  };
}

function acceptAnyOf(names: readonly string[]): typeof checkServerIdentity {
  const tls = process.getBuiltinModule('node:tls');
  return (_, certificate) => {
    const errors = names.map((name) => tls.checkServerIdentity(name, certificate));
    return errors.includes(undefined) ? undefined : errors[0];
  };
}

/** The logins outlive the transport. */
export function sshTransport(host: string, logins: SshLogins): Transport {
  const createConnection = sshDialer(host, logins);
  const http = process.getBuiltinModule('node:http');
  const agent = Object.assign(new http.Agent(agentOptions), { createConnection });
  return {
    host,
    agent,
    request: (options) => http.request({ ...options, agent, host: 'shoal' }),
  };
}

function badHost(host: string): Error {
  return usageError(
    `--host (or SHOAL_HOST) "${printable(host)}" is not a daemon's address; give unix:///path/to/socket, tcp://HOST:PORT or ssh://[USER@]HOST[:PORT]`,
  );
}
