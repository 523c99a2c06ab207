// Runs scripts with expected output: which addresses and ports networks, services and tasks get,
// and the errors when a pool is exhausted.
import { test } from 'vitest';
import { runScript } from '../../../lib/deciders/decider-script.ts';

test('services get ports and a virtual address, tasks an address', async () => {
  await runScript('allocator/services.txt');
});

test('a subnet without a free address is an error that heals', async () => {
  await runScript('allocator/exhaustion.txt');
});

test('a freed address is given out after all others', async () => {
  await runScript('allocator/rotation.txt');
});

test('networks get subnets that do not overlap', async () => {
  await runScript('allocator/networks.txt');
});

test('a task that will never run gives its address back', async () => {
  await runScript('allocator/unwanted.txt');
});

test("a chosen port stays, and is nobody else's", async () => {
  await runScript('allocator/ports.txt');
});

test('what a service gives back wakes those that were refused', async () => {
  await runScript('allocator/wakes.txt');
});

test('tasks that cannot have an address hold up no others', async () => {
  await runScript('allocator/waiting.txt');
});

test("a replacement never loses its predecessor's address to another slot", async () => {
  await runScript('allocator/kept.txt');
});

test('a replacement that waits holds only the addresses that it needs', async () => {
  await runScript('allocator/partial.txt');
});
