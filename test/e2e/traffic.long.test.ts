// Traffic steers a cluster of three managers. Each group of steps removes its services and leaves all nodes ready.
import { describe } from 'vitest';

import { autoscaleSteps } from './traffic/autoscale-steps.ts';
import { trafficCluster } from './traffic/cluster.ts';
import { rolloutSteps } from './traffic/rollout-steps.ts';
import { sleepSteps } from './traffic/sleep-steps.ts';

const cluster = trafficCluster();

describe('autoscaling', { timeout: 240_000 }, () => {
  autoscaleSteps(cluster);
});
describe('rollouts', { timeout: 240_000 }, () => {
  rolloutSteps(cluster);
});
describe('scale to zero', { timeout: 240_000 }, () => {
  sleepSteps(cluster);
});
