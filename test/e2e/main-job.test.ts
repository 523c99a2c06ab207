/**
 * The one run on real engines in `npm test`: four hosts join, deploy a Compose project, scale it, and lose the leader and a worker.
 * Other steps on real hosts belong in smoke.test.ts.
 */
import { describe } from 'vitest';

import { sharedCluster } from './smoke/cluster.ts';
import { joinSteps } from './smoke/join-steps.ts';
import { projectSteps } from './smoke/project-steps.ts';
import { serviceSteps } from './smoke/service-steps.ts';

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
