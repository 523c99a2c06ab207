// Runs the real `nft monitor` and `ip monitor` in a network namespace of their own.
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const patience = { timeout: 30_000 };

test('the monitors report lost rules, and end with a process that is killed', async () => {
  const main = join(import.meta.dirname, 'following-process', 'main.ts');
  const node = spawn('unshare', ['--net', process.execPath, main], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void node.kill('SIGKILL'));
  let printed = '';
  node.stdout.on('data', (chunk: Buffer) => (printed += chunk.toString()));
  const pid = String(node.pid);
  const run = async (script: string): Promise<void> => {
    await expect.poll(() => printed, patience).toMatch(/(none\n){3}$/);
    printed = '';
    execFileSync('nsenter', ['-t', pid, '--net', 'sh', '-ec', script]);
  };
  const addRule = "nft 'add table ip t; add chain ip t c; add rule ip t c accept'";
  for (const script of [
    addRule,
    'nft delete table ip t',
    addRule,
    'nft flush ruleset',
    'iptables-nft -A FORWARD -m mark --mark 1/1 -j ACCEPT',
    'iptables-nft -F',
    'ip rule flush',
  ]) {
    await run(script);
    await expect.poll(() => printed, { ...patience, message: script }).toContain('all');
  }

  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ');
  const commandLines = (): Promise<string[]> =>
    Promise.all(
      children.map((child) => readFile(`/proc/${child}/cmdline`, 'utf8').catch(() => '')),
    );
  expect((await commandLines()).map((line) => line.split('\0')[0])).toEqual(['nft', 'ip']);
  node.kill('SIGKILL');
  await expect.poll(commandLines, patience).toEqual(['', '']);
});
