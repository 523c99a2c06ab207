/**
 * Simulates whole clusters that drain nodes and rebalance while leaders change, from fixed seeds.
 */
import { describe } from 'vitest';

import { testFixedSeeds } from './runner/seed-tests.ts';

/** These seeds give short simulations that together reach each listed rare event. */
const seeds = [7, 59, 61, 271, 326, 823, 978, 9498];

const rareThings = [
  'drain: the replacement ran first',
  'drain: another leader finished',
  'rebalance: the replacement ran first',
  'rebalance: another leader finished',
  'rebalance completed',
  'move cancelled',
];

const options = [
  'maintenance=1,managers=3,workers=0,engineCallMs=200',
  'stackClients=0,sharedClients=0,jobClients=0,disasters=0,autolock=0',
];

describe('a simulated cluster moves replicas without a dip', () => {
  testFixedSeeds(seeds, rareThings, options.join());
});
