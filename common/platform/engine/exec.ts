import { setTimeout as sleep } from 'node:timers/promises';

import type { ExecResult } from '../../ports/engine-api.ts';
import { LogFrames } from '../../pure/logs/log-frames.ts';
import { member } from './parse.ts';

const pollMs = 100;
const outputCharsMax = 200;
const frameBytesMax = 1024 * 1024;

interface ExecCalls {
  inspect(): Promise<unknown>;
  start(): Promise<AsyncIterable<Uint8Array>>;
}

/** See `EngineApi.finishExec`. */
export async function finishExec(calls: ExecCalls): Promise<ExecResult> {
  let output: string | undefined;
  for (;;) {
    const state = await calls.inspect();
    const exitCode = member(state, 'ExitCode');
    if (typeof exitCode === 'number') return { exitCode, output: output ?? '' };
    if (output === undefined && member(state, 'Running') !== true)
      output = await tailOf(await calls.start());
    else await sleep(pollMs);
  }
}

async function tailOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const frames = new LogFrames(frameBytesMax);
  const decoder = new TextDecoder();
  let tail = '';
  for await (const chunk of chunks)
    for (const { bytes } of frames.push(chunk) ?? [])
      tail = (tail + decoder.decode(bytes, { stream: true })).slice(-outputCharsMax);
  return tail.replaceAll(/[\p{Cc}\s]+/gu, ' ').trim();
}
