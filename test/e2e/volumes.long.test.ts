/**
 * Real PostgreSQL on three hosts, with a client that records every acknowledged insert. After each step, no acknowledged row may be
 * missing, and the engines must never have run two servers at once.
 *
 * The steps share the hosts and run in order. Each also runs alone, with `-t`.
 */
import { describe } from 'vitest';

import { Database } from './volumes/database.ts';
import { moveSteps } from './volumes/move-steps.ts';
import { outageSteps } from './volumes/outage-steps.ts';
import { recoverySteps } from './volumes/recovery-steps.ts';
import { restartSteps } from './volumes/restart-steps.ts';

const db = new Database();

describe('restarts', () => {
  restartSteps(db);
});
describe('moves', () => {
  moveSteps(db);
});
describe('outages', () => {
  outageSteps(db);
});
describe('recovery', () => {
  recoverySteps(db);
});
