import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Dockerd } from './dockerd.ts';

/** The valid credentials for a test registry that requires a login. */
export const registryLogin = { username: 'ann', password: 'secret' };
/** The htpasswd line for `registryLogin`. The registry accepts only bcrypt. */
const loginLine = 'ann:$2b$04$ptJ2MHkrJ2/DyZ2yI8sEeeA9FqayDhCBSXP/a1ieKi.T3jdJ7SaAy\n';
const readyLimitMs = 20_000;

/** The namespaces in which a test registry runs. */
type RegistryPlace = Pick<Dockerd, 'inside' | 'exec'>;

export interface RegistryOptions {
  /** The registry's address and port. By default engines use plain HTTP only for 127.0.0.0/8. */
  readonly address: string;
  /** If true, the registry requires `registryLogin`. */
  readonly isClosed?: boolean;
  /** If true, the registry serves TLS with an untrusted certificate. */
  readonly isTls?: boolean;
  /**
   * The registry's storage folder, which is created at start and removed on disposal; a temporary
   * one by default.
   */
  readonly directory?: string;
}

/** Debian's `docker-registry` in the network of a private engine, or in namespaces beside them. */
export class Registry implements AsyncDisposable {
  readonly address: string;
  readonly #place: RegistryPlace;
  readonly #directory: string;
  readonly #options: RegistryOptions;
  #process: ChildProcess | undefined;

  private constructor(place: RegistryPlace, directory: string, options: RegistryOptions) {
    this.address = options.address;
    this.#place = place;
    this.#directory = directory;
    this.#options = options;
  }

  /**
   * Starts an empty registry and waits until it responds. Disposal stops it and removes its
   * storage.
   */
  static async start(place: RegistryPlace, options: RegistryOptions): Promise<Registry> {
    const { directory = await mkdtemp(join(tmpdir(), 'shoal-registry-')) } = options;
    await mkdir(directory, { recursive: true });
    const registry = new Registry(place, directory, options);
    try {
      await registry.#configure();
      await registry.start();
    } catch (error) {
      await registry[Symbol.asyncDispose]();
      throw error;
    }
    return registry;
  }

  /** Starts the registry with its existing storage. */
  async start(): Promise<void> {
    const [program = '', ...prefix] = this.#place.inside;
    const log = openSync(join(this.#directory, 'log'), 'a');
    const args = [...prefix, 'docker-registry', 'serve', join(this.#directory, 'config.json')];
    this.#process = spawn(program, args, { stdio: ['ignore', log, log] });
    closeSync(log);
    const deadlineMs = performance.now() + readyLimitMs;
    while (!(await this.#answers())) {
      if (this.#process.exitCode !== null || performance.now() > deadlineMs) {
        throw new Error(`the registry does not answer: ${await this.log()}`);
      }
      await sleep(50);
    }
  }

  /** Stops the registry, and keeps its storage for the next `start`. */
  async stop(): Promise<void> {
    const child = this.#process;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    child.once('exit', () => {
      resolve();
    });
    child.kill('SIGKILL');
    await promise;
  }

  /** Freezes the registry until `resume`: connections are accepted but get no response. */
  pause(): void {
    this.#process?.kill('SIGSTOP');
  }

  resume(): void {
    this.#process?.kill('SIGCONT');
  }

  /** Returns the registry's log so far, which has a line for each request. */
  async log(): Promise<string> {
    return await readFile(join(this.#directory, 'log'), 'utf8');
  }

  /** Corrupts the stored blob `digest` by replacing its bytes. */
  async spoil(digest: string): Promise<void> {
    const hex = digest.replace('sha256:', '');
    const blobs = join(this.#directory, 'data/docker/registry/v2/blobs/sha256');
    const path = join(blobs, hex.slice(0, 2), hex, 'data');
    const bytes = await readFile(path);
    await writeFile(
      path,
      bytes.map((byte) => byte ^ 0xff),
    );
  }

  /**
   * Sends a request to the registry's API, logged in if needed. @returns the response body,
   * preceded by the headers with `-i`
   */
  async curl(path: string, ...args: readonly string[]): Promise<string> {
    const { username, password } = registryLogin;
    const user = ['-u', `${username}:${password}`];
    const url = `${this.#options.isTls === true ? 'https' : 'http'}://${this.address}${path}`;
    return (await this.#place.exec('curl', ['-sSkf', '-m', '10', ...user, ...args, url])).stdout;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    await rm(this.#directory, { recursive: true, force: true });
  }

  /** Writes the registry's configuration as JSON, which is valid YAML. */
  async #configure(): Promise<void> {
    const { address, isClosed = false, isTls = false } = this.#options;
    const [host = ''] = address.split(':');
    const inside = (name: string): string => join(this.#directory, name);
    if (isTls) await this.#makeCertificate(host);
    if (isClosed) await writeFile(inside('htpasswd'), loginLine);
    const auth = { htpasswd: { realm: 'test', path: inside('htpasswd') } };
    const tls = { certificate: inside('cert.pem'), key: inside('key.pem') };
    const config = {
      version: 0.1,
      storage: { filesystem: { rootdirectory: inside('data') }, delete: { enabled: true } },
      http: { addr: address, secret: 'test', ...(isTls ? { tls } : {}) },
      ...(isClosed ? { auth } : {}),
    };
    await writeFile(inside('config.json'), JSON.stringify(config));
  }

  async #makeCertificate(host: string): Promise<void> {
    const files = [
      '-keyout',
      join(this.#directory, 'key.pem'),
      '-out',
      join(this.#directory, 'cert.pem'),
    ];
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
    const subject = ['-subj', `/CN=${host}`, '-addext', `subjectAltName=IP:${host}`, '-days', '2'];
    await this.#place.exec('openssl', ['req', '-x509', ...key, ...files, ...subject]);
  }

  async #answers(): Promise<boolean> {
    return await this.curl('/v2/').then(
      () => true,
      () => false,
    );
  }
}
