// Gives property tests a fixed seed, except in a long run.
import { configureGlobal } from 'fast-check';

import { isLongRun } from './lib/long-run.ts';

if (!isLongRun) configureGlobal({ seed: 1 });
