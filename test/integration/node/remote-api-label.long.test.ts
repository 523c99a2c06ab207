import { spawn } from 'node:child_process';
import { expect, onTestFinished, test } from 'vitest';

import { outputOf, runCommand } from '../../e2e/lib/clients.ts';
import { ShoalNode } from '../../e2e/lib/shoal-node.ts';
import { startDockerd } from '../lib/dockerd.ts';

const patience = { timeout: 30_000, interval: 500 };

test('a manager follows the label shoal.api, and reports a port that is taken', async () => {
  const engine = await startDockerd();
  onTestFinished(() => engine.stop());
  await using node = await ShoalNode.start(engine);
  outputOf(await node.shoal('init'));
  const curl = (...args) => runCommand([...engine.inside, 'curl', '-sk', '-m', '3', ...args], {});
  const local = async (path, ...args) =>
    outputOf(await curl('--unix-socket', node.socketPath, `http://localhost${path}`, ...args));
  const set = async (value) => {
    const { Spec, Version } = JSON.parse(await local('/swarm'));
    const body = JSON.stringify({ ...Spec, Labels: { 'shoal.api': value } });
    return await local(`/swarm/update?version=${Version.Index}`, '--json', body);
  };
  const remote = async () =>
    (await curl('-o', '/dev/null', '-w', '%{http_code}', 'https://127.0.0.1:2376/nodes')).stdout;
  const status = async () => (await node.shoal('status')).stdout;
  expect(await set('yes')).toContain('must be');
  await set('on');
  await expect.poll(() => remote(), patience).toBe('401');
  await set('off');
  await expect.poll(() => remote(), patience).toBe('000');

  const [program, ...prefix] = engine.inside;
  const script = 'net.createServer().listen(2376, "127.0.0.1", console.log)';
  const holder = spawn(program, [
    ...prefix,
    process.execPath,
    '-e',
    `${script}; process.stdin.on('end', process.exit).resume()`,
  ]);
  onTestFinished(() => void holder.stdin.end());
  await new Promise((resolve) => holder.stdout.once('data', resolve));
  await set('on');
  await expect.poll(() => status(), patience).toContain('the remote API is not served');
  holder.stdin.end();
  await expect.poll(() => remote(), patience).toBe('401');
  expect(await status()).not.toContain('the remote API is not served');
  expect(await node.end('SIGTERM')).toBe(0);
  await node.start();
  await expect.poll(() => remote(), patience).toBe('401');
}, 180_000);
