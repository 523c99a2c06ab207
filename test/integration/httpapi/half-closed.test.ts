// Shows that clients which half-close after the request, like `printf … | socat`, get their
// response, and that fully disconnected clients leak nothing.
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import type { RawPeer } from '../../lib/peers/raw-engine.ts';
import { RawRig } from './raw-rig.ts';
import { apiGoneClientMs } from '../../../node/httpapi/adapter/splice.ts';

let rig: RawRig;

beforeEach(async () => {
  rig = await RawRig.start();
});

afterEach(async () => {
  await rig[Symbol.asyncDispose]();
});

/** Connects a client that sends `text` and then half-closes its connection. */
async function sayAll(text: string): Promise<RawPeer> {
  const client = await rig.say(text);
  client.socket.end();
  return client;
}

const streamHead = 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n';

describe('a client that has ended its half', () => {
  test.each([
    ["what is the cluster's", 'GET /v1.41/services HTTP/1.1\r\nHost: x\r\n\r\n', '[]'],
    ['what both know', 'GET /v1.41/info HTTP/1.1\r\nHost: x\r\n\r\n', '"Swarm"'],
    ["what is the engine's", 'GET /v1.41/containers/json HTTP/1.1\r\nHost: x\r\n\r\n', '{}'],
    ['an old client', 'GET /v1.41/containers/json HTTP/1.0\r\n\r\n', '{}'],
    [
      'a change',
      'POST /containers/create HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}',
      '{}',
    ],
  ])('is answered in full, and then let go: %s', async (_, text, answer) => {
    rig.engine.onPeer((peer) => {
      void peer.untilReceived('\r\n\r\n').then(async () => {
        await sleep(20);
        peer.write('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}');
      });
    });
    const client = await sayAll(text);
    await client.untilEnded();
    expect(client.received).toMatch(/^HTTP\/1\.1 200 /);
    expect(client.received).toContain(answer);
  });

  test('has what comes later too, until it is gone', async () => {
    const client = await sayAll('GET /containers/a/logs?follow=1 HTTP/1.1\r\nHost: x\r\n\r\n');
    const peer = await rig.engine.nextPeer();
    await peer.untilReceived('\r\n\r\n');
    peer.write(streamHead);
    await sleep(apiGoneClientMs + 100);
    peer.write('4\r\nlate\r\n');
    await client.untilReceived('late');
    client.socket.destroy();
    await peer.untilEnded();
  });

  test('has the stream of a call that hijacks without asking', async () => {
    const client = await sayAll('POST /containers/a/attach HTTP/1.1\r\nHost: x\r\n\r\n');
    const peer = await rig.engine.nextPeer();
    await peer.untilReceived('\r\n\r\n');
    await sleep(20);
    peer.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\nout');
    await client.untilReceived('out');
    await peer.untilEnded();
    peer.socket.end('last');
    await client.untilEnded();
    expect(client.received.endsWith('outlast')).toBe(true);
  });

  test('in the middle of an answer has the rest of it, but no stream that is silent', async () => {
    rig.engine.answersHead(`${streamHead}2\r\nhi\r\n`);
    const client = await rig.say('GET /containers/a/logs?follow=1 HTTP/1.1\r\nHost: x\r\n\r\n');
    await client.untilReceived('hi');
    client.socket.end();
    for (let piece = 0; piece < 5; piece += 1) {
      await sleep(apiGoneClientMs / 2);
      rig.engine.peers[0]?.write(`1\r\n${String(piece)}\r\n`);
    }
    await client.untilEnded();
    expect(client.received).toContain('\r\n4\r\n');
    await rig.engine.peers[0]?.untilEnded();
  });
});

test('a client that is killed while it waits for its answer is given up at the engine at once', async () => {
  const client = await rig.say('POST /containers/a/wait HTTP/1.1\r\nHost: x\r\n\r\n');
  const peer = await rig.engine.nextPeer();
  await peer.untilReceived('\r\n\r\n');
  client.socket.destroy();
  const since = performance.now();
  await peer.untilEnded();
  expect(performance.now() - since).toBeLessThan(apiGoneClientMs);
});
