/** Follows the tutorial on fresh servers: writes its files, types its commands, and compares the output. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { isAsShown, stepsOf, type PageStep } from '../lib/page-steps.ts';
import { readText } from '../tidy/repository.ts';
import { Reader } from './tutorial/reader.ts';

const limitMs = 1_800_000;
const patienceMs = 180_000;
/** A reader repeats these until the cluster has caught up. Every other command gets one try. */
const repeatable = /^shoal (?:status|route ls|compose exec)\b/;
const started = new AsyncDisposableStack();
let reader: Reader;

beforeAll(async () => {
  reader = await Reader.start(started);
}, limitMs);

afterAll(() => started.disposeAsync(), 120_000);

async function check(command: string, shown: string, mayFail: boolean): Promise<void> {
  const deadlineMs = performance.now() + (repeatable.test(command) ? patienceMs : 0);
  let result = await reader.type(command);
  while (!isAsShown(result.screen, shown) && performance.now() < deadlineMs) {
    await sleep(3000);
    result = await reader.type(command);
  }
  // The log has the whole output, from which to update the page.
  console.log(`$ ${command}\n${result.screen}`);
  if (!isAsShown(result.screen, shown))
    expect.soft(result.screen, `output of ${command}`).toBe(shown);
  if (!mayFail) expect(result.code, `exit code of ${command}`).toBe(0);
}

async function follow(steps: readonly PageStep[]): Promise<void> {
  for (const [index, step] of steps.entries()) {
    if (step.kind === 'command') {
      const next = steps.at(index + 1);
      await check(step.command, step.shown, next?.kind === 'command' && next.command === 'echo $?');
    } else if (step.kind === 'file') {
      await reader.write(step.name, step.text);
    } else if (step.kind === 'edit') {
      const parts = (await reader.read(step.name)).split(step.from);
      expect(parts, `${step.name} has these lines once:\n${step.from}`).toHaveLength(2);
      await reader.write(step.name, parts.join(step.to));
    } else {
      expect(step.action).toMatch(/^power (?:on|off) s1$/);
      const server = reader.bed.server(1);
      await (step.action === 'power on s1' ? server.powerOn() : server.powerOff());
    }
  }
}

test('the tutorial works as its page shows', { timeout: 2 * limitMs }, async () => {
  const steps = stepsOf(readText('docs/start/tutorial.md'));
  expect(steps).not.toEqual([]);
  await follow(steps);
});
