import {
  isOlder,
  negotiateVersion,
  newestApiVersion,
  preferredApiVersion,
  type ApiRange,
} from '../../pure/docker/engine-versions.ts';
import { isShoalError, ShoalError } from '../../pure/errors.ts';
import { limits } from '../../pure/limits.ts';
import { engineAnswerMs } from './limits.ts';
import { parseEngineJson, textOf } from './parse.ts';
import { EngineTransport, type EngineCall, type EngineTextResponse } from './transport.ts';

export const pingCall: EngineCall = {
  method: 'GET',
  path: '/_ping',
  pool: 'stream',
  limitMs: limits.enginePingMs,
};
/** The preferred version shows neither an image's manifests nor where it came from. */
const imageInspection = /^\/images\/.+\/json(?:\?|$)/;

export interface EngineConnection {
  readonly transport: VersionedTransport;
  readonly socketPath: string;
}

/** Adds an API version to every call but a ping. It negotiates again after each lost connection, because the engine may have been upgraded. */
export class VersionedTransport extends EngineTransport {
  #range: ApiRange | undefined;

  override async request(call: EngineCall, signal: AbortSignal): Promise<EngineTextResponse> {
    if (call.path === pingCall.path) return await super.request(call, signal);
    const path = await this.versioned(call.path, signal);
    return await super.request({ ...call, path }, signal).catch(this.noteLoss);
  }

  override async stream(
    call: EngineCall,
    silenceMs: number,
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>> {
    const path = await this.versioned(call.path, signal);
    return await super.stream({ ...call, path }, silenceMs, signal).catch(this.noteLoss);
  }

  /** The path with its version, also for a call that needs a connection of its own. */
  async versioned(path: string, signal: AbortSignal): Promise<string> {
    const wanted = imageInspection.test(path) ? newestApiVersion : preferredApiVersion;
    return `/v${await this.version(signal, wanted)}${path}`;
  }

  async version(signal: AbortSignal, wanted: string = preferredApiVersion): Promise<string> {
    return negotiateVersion((this.#range ??= await this.#readRange(signal)), wanted);
  }

  /** Throws `error`. A refused version becomes `engineUnavailable`: the call itself was valid, so it must not fail a task. */
  readonly noteLoss = (error: unknown): never => {
    const isReplaced = isVersionRefused(error);
    if (isReplaced || isShoalError(error, 'engineUnavailable')) this.#range = undefined;
    throw isReplaced ? new ShoalError('engineUnavailable', error.message, { cause: error }) : error;
  };

  async #readRange(signal: AbortSignal): Promise<ApiRange> {
    const maximum = textOf((await super.request(pingCall, signal)).headers, 'api-version');
    if (!isOlder(preferredApiVersion, maximum)) return { minimum: '', maximum };
    const call = { ...pingCall, path: '/version', pool: 'call', limitMs: engineAnswerMs } as const;
    const { text } = await super.request(call, signal);
    return { minimum: textOf(parseEngineJson(text), 'MinAPIVersion'), maximum };
  }
}

/** True if the engine rejected the call's API version, which means that it was replaced without a visible disconnect. */
function isVersionRefused(error: unknown): error is ShoalError {
  return (
    isShoalError(error, 'engineRefused') &&
    /client version \S+ is too (?:old|new)\b/.test(error.message)
  );
}
