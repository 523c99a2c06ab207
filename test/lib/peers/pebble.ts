import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { vi } from 'vitest';

import { selfSignedPem } from '../worker/route-certificates.ts';
import { freePort } from '../sockets.ts';

interface PebbleOptions {
  /** A command prefix that runs Pebble inside a network namespace. */
  readonly inside?: readonly string[];
  /** The address on which the ACME server listens. */
  readonly address?: string;
  /**
   * The address to which Pebble's DNS server resolves every host name, and the port on which Pebble
   * validates challenges.
   */
  readonly target: { readonly address: string; readonly port: number };
  /** The lifetime of the certificates; 90 days by default. */
  readonly validitySeconds?: number;
  /** The `address:port` of a DNS server that Pebble asks instead of its own. */
  readonly dnsServer?: string;
}

/** Pebble, the ACME server for tests, with a DNS server of its own. It rejects a fifth of all nonces, and validates every order. */
export class Pebble implements AsyncDisposable {
  directory = '';
  /** The certificate of the ACME server itself, and a file that holds it. */
  serverPem = '';
  serverFile = '';
  /** The root certificate of the certificates that Pebble issues, as PEM text and as a file. */
  rootPem = '';
  rootFile = '';
  #output = '';
  #folder = '';
  readonly #inside: readonly string[];
  readonly #children: ChildProcess[] = [];

  private constructor(inside: readonly string[]) {
    this.#inside = inside;
  }

  static async start(options: PebbleOptions): Promise<Pebble> {
    const pebble = new Pebble(options.inside ?? []);
    try {
      await pebble.#start(options);
    } catch (error) {
      await pebble[Symbol.asyncDispose]();
      throw error;
    }
    return pebble;
  }

  /** The number of ACME orders that Pebble has received. */
  get orders(): number {
    return this.#output.split('Added order').length - 1;
  }

  /** The number of certificates that Pebble has issued. */
  get certificates(): number {
    return this.#output.split('Issued certificate').length - 1;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const running = this.#children.filter((child) => child.pid && child.exitCode === null);
    const ended = running.map((child) => once(child, 'exit'));
    for (const child of running) child.kill('SIGKILL');
    await Promise.all(ended);
    if (this.#folder !== '') await rm(this.#folder, { recursive: true });
  }

  async #start({
    address = '127.0.0.1',
    target,
    validitySeconds,
    dnsServer,
  }: PebbleOptions): Promise<void> {
    this.#folder = await mkdtemp(join(tmpdir(), 'shoal-pebble-'));
    const ports = await Promise.all([freePort(), freePort(), freePort(), freePort()]);
    const [acme, management, dns = '', dnsControl = ''] = ports.map((port) => `${address}:${port}`);
    const { chainPem, keyPem } = await selfSignedPem([address]);
    this.directory = `https://${acme}/dir`;
    this.serverPem = chainPem;
    this.serverFile = await this.#write('server.pem', chainPem);
    const pebble = {
      listenAddress: acme,
      managementListenAddress: management,
      certificate: this.serverFile,
      privateKey: await this.#write('server.key', keyPem),
      httpPort: target.port,
      certificateValidityPeriod: validitySeconds ?? 90 * 86_400,
    };
    const onlyDns = ['-http01=', '-https01=', '-tlsalpn01=', '-defaultIPv6='];
    this.#spawn('pebble-challtestsrv', ...onlyDns, '-dns01', dns, '-management', dnsControl);
    const config = await this.#write('pebble.json', JSON.stringify({ pebble }));
    this.#spawn('pebble', '-config', config, '-dnsserver', dnsServer ?? dns, '-strict');
    const patiently = { timeout: 30_000, interval: 100 };
    const ip = JSON.stringify({ ip: target.address });
    await vi.waitFor(
      () => this.#curl('-d', ip, `http://${dnsControl}/set-default-ipv4`),
      patiently,
    );
    await vi.waitFor(() => this.#curl(this.directory), patiently);
    this.rootPem = await vi.waitFor(() => this.#curl(`https://${management}/roots/0`), patiently);
    this.rootFile = await this.#write('root.pem', this.rootPem);
  }

  async #write(name: string, text: string): Promise<string> {
    await writeFile(join(this.#folder, name), text);
    return join(this.#folder, name);
  }

  #spawn(...command: string[]): void {
    const [program = '', ...args] = [...this.#inside, ...command];
    const env = { PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '20', PEBBLE_AUTHZREUSE: '0' };
    const child = spawn(program, args, {
      env: { PATH: process.env['PATH'], ...env },
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    child.stdout.on('data', (chunk) => {
      this.#output += String(chunk);
    });
    this.#children.push(child);
  }

  async #curl(...rest: string[]): Promise<string> {
    const curl = ['curl', '-sSf', '--noproxy', '*', '--cacert', this.serverFile];
    const [program = '', ...args] = [...this.#inside, ...curl, ...rest];
    return (await promisify(execFile)(program, args)).stdout;
  }
}
