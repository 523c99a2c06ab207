/**
 * The one run on real engines in `npm test`: four hosts join, deploy a Compose project, scale it, and lose the leader and a worker.
 * Other steps on real hosts belong in cluster-features.test.ts.
 */
import { describe } from 'vitest';

import { sharedCluster } from './cluster-features/cluster.ts';
import { joinSteps } from './cluster-features/join-steps.ts';
import { projectSteps } from './cluster-features/project-steps.ts';
import { serviceSteps } from './cluster-features/service-steps.ts';

const cluster = sharedCluster();

describe('four hosts', () => {
  joinSteps(cluster);
});
describe('a Compose project', () => {
  projectSteps(cluster);
});
describe('a replicated service', () => {
  serviceSteps(cluster);
});
