// Runs scripts with expected output: where the scheduler places tasks, and its messages for tasks
// that fit nowhere.
import { test } from 'vitest';
import { runScript } from '../../../lib/deciders/decider-script.ts';

test('tasks are spread over nodes and zones', async () => {
  await runScript('scheduler/spread.txt');
});

test('a task that fits nowhere says why', async () => {
  await runScript('scheduler/explain.txt');
});

test('a service leaves a node on which its tasks keep failing', async () => {
  await runScript('scheduler/failures.txt');
});

test("a replacement has the first claim to its predecessor's room", async () => {
  await runScript('scheduler/kept-room.txt');
});
