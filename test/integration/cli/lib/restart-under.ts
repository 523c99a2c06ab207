import { onTestFinished } from 'vitest';

import { startShoal, type Outcome } from './run.ts';

export const waitNotice = 'waiting for the daemon to answer again\n';

interface Restart {
  readonly host: string;
  readonly line: string;
  /** Output that shows that the command waits, or a function that resolves once it does. */
  readonly waits: RegExp | (() => Promise<unknown>);
  readonly stop: () => Promise<unknown>;
  readonly start: () => Promise<unknown>;
  readonly variables?: Readonly<Record<string, string>>;
}

/** Runs a command, stops its daemon once the command waits, and starts the daemon again once the command has noticed. */
export async function restartUnder(restart: Restart): Promise<Outcome> {
  const { host, line, waits, variables } = restart;
  const { child, outcome } = startShoal(host, line.split(' '), '', variables);
  const waiting = Promise.withResolvers<void>();
  const noticed = Promise.withResolvers<void>();
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', (text: string) => {
      output += text;
      if (waits instanceof RegExp && waits.test(output)) waiting.resolve();
      if (output.includes(waitNotice)) noticed.resolve();
    });
  onTestFinished(() => void child.kill());
  await Promise.race([waits instanceof RegExp ? waiting.promise : waits(), outcome]);
  await restart.stop();
  await Promise.race([noticed.promise, outcome]);
  await restart.start();
  return await outcome;
}
