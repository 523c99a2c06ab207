import { join } from 'node:path';

import type { InputOptions } from 'rolldown';

const stacks = join(import.meta.dirname, 'disposable-stacks.ts');

/** Rewrites code for the oldest Node.js that the client runs on. */
export const forOlderNode: NonNullable<InputOptions['transform']> = {
  target: 'node22.12',
  inject: { DisposableStack: [stacks, 'SyncStack'], AsyncDisposableStack: [stacks, 'AsyncStack'] },
};
