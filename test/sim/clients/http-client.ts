import type { Random } from '../../../common/pure/random.ts';
import type { Caller, Request, Response } from '../../../node/httpapi/http.ts';
import { requestTarget } from '../../../node/httpapi/target.ts';
import type { Daemon } from '../machines/daemon.ts';
import type { World } from '../world.ts';

export interface Answer {
  readonly status: number;
  /** The response body parsed as JSON; undefined if it is not JSON. */
  readonly json: unknown;
  readonly text: string;
}

const apiVersion = '1.41';
/** On average one in this many API requests switches to another manager. */
const moveOneIn = 3;

/**
 * A Docker API client of the managers. Its connection breaks when the daemon ends. It switches to
 * another manager at random, and whenever the current one is unreachable or unavailable.
 */
export class HttpClient {
  readonly #world: World;
  readonly #caller: Caller;
  readonly #random: Random;
  /** The index of the machine that the client sends requests to, modulo the number of machines. */
  #at: number;

  constructor(world: World, name: string, at = 0) {
    this.#world = world;
    this.#at = at;
    this.#random = world.random.fork(`ways of ${name}`);
    this.#caller = { actor: { kind: 'user', name }, role: 'admin', peer: undefined, traceId: name };
  }

  /**
   * Tries the managers in turn until one accepts the request. Undefined if no response came, in
   * which case the outcome is unknown.
   */
  async ask(
    method: string,
    target: string,
    body?: unknown,
    registryAuth?: string,
  ): Promise<Answer | undefined> {
    let answer: Answer | undefined;
    if (this.#random.below(moveOneIn) === 0) this.#at += 1;
    for (let left = this.#world.nodes.length; left > 0; left -= 1) {
      const daemon = this.#daemon;
      if (daemon?.identity?.role === 'manager') {
        answer = await this.#askOf(daemon, requestOf(method, target, body, registryAuth));
        // Check responses for leaked secrets, except for configs: as in swarm mode, the API returns
        // their data.
        if (!target.startsWith('/configs'))
          this.#world.checkHidden(`the answer to ${target}`, answer?.text ?? '');
        if (answer !== undefined && answer.status !== 503) return answer;
        this.#at += 1;
        // Do not retry a write on another manager, because it may already have taken effect.
        if (answer === undefined && method !== 'GET') return undefined;
        if (answer !== undefined && !isRefused(answer) && method !== 'GET') return answer;
      } else this.#at += 1;
    }
    return answer;
  }

  get #daemon(): Daemon | undefined {
    const { nodes } = this.#world;
    const node = nodes[this.#at % nodes.length];
    return node?.isLeftBehind === true ? undefined : node?.daemon;
  }

  async #askOf(daemon: Daemon, request: Request): Promise<Answer | undefined> {
    const { handler } = daemon;
    const broken = Promise.withResolvers<undefined>();
    const forget = daemon.life.onEnd(() => {
      broken.resolve(undefined);
    });
    try {
      const answering = daemon.life.pass().then(() => handler(request, this.#caller));
      return await Promise.race([this.#exchange(answering, request), broken.promise]);
    } finally {
      forget();
    }
  }

  async #exchange(answering: Promise<Response | undefined>, { path }: Request): Promise<Answer> {
    const response = await answering;
    // A network request that would be forwarded to the engine gets a 404: the engine has none of
    // the networks that simulated users name.
    if (response === undefined && path.startsWith('/networks/'))
      return { status: 404, text: 'network not found', json: undefined };
    if (response === undefined) throw new Error('the request would pass through to the engine');
    const text = await readText(response.body);
    return { status: response.status, text, json: parse(text) };
  }
}

/** True if the manager refused the request without processing it. */
function isRefused({ text }: Answer): boolean {
  return text.includes('not a swarm manager');
}

export function requestOf(
  method: string,
  target: string,
  body: unknown,
  registryAuth?: string,
): Request {
  const bytes = body === undefined ? undefined : new TextEncoder().encode(JSON.stringify(body));
  const headers = new Map<string, string>();
  if (registryAuth !== undefined) headers.set('x-registry-auth', registryAuth);
  if (bytes !== undefined) {
    headers.set('content-type', 'application/json');
    headers.set('content-length', String(bytes.length));
  }
  return {
    method,
    ...requestTarget(target),
    version: apiVersion,
    headers,
    body: () => Promise.resolve(bytes ?? new Uint8Array()),
    signal: new AbortController().signal,
  };
}

async function readText(body: Response['body']): Promise<string> {
  if (typeof body === 'string') return body;
  const decoder = new TextDecoder();
  if (body instanceof Uint8Array) return decoder.decode(body);
  let text = '';
  for await (const piece of body) text += decoder.decode(piece, { stream: true });
  return text + decoder.decode();
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}
