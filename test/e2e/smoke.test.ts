/**
 * One swarm of three managers and a worker on four real hosts, used through the stock Docker client.
 *
 * Starting hosts is slow, so all steps share them and run in order. To add steps, write a module in smoke/ and call it here. Each
 * module removes what it created and leaves all four nodes ready.
 */
import { releaseSteps } from './smoke/release-steps.ts';
import { describe } from 'vitest';

import { isLongRun } from '../lib/long-run.ts';
import { sharedCluster } from './smoke/cluster.ts';
import { composeLabelSteps } from './smoke/compose-label-steps.ts';
import { copySteps } from './smoke/copy-steps.ts';
import { dashboardSteps } from './smoke/dashboard-steps.ts';
import { doctorSteps } from './smoke/doctor-steps.ts';
import { explainSteps } from './smoke/explain-steps.ts';
import { firewallSteps } from './smoke/firewall-steps.ts';
import { imageSteps } from './smoke/image-steps.ts';
import { jobSteps } from './smoke/job-steps.ts';
import { joinSteps } from './smoke/join-steps.ts';
import { leaveSteps } from './smoke/leave-steps.ts';
import { meshSteps } from './smoke/mesh-steps.ts';
import { moveSteps } from './smoke/move-steps.ts';
import { operateSteps } from './smoke/operate-steps.ts';
import { problemSteps } from './smoke/problem-steps.ts';
import { roleSteps } from './smoke/role-steps.ts';
import { nameSteps } from './smoke/name-steps.ts';
import { routeSteps } from './smoke/route-steps.ts';
import { secretSteps } from './smoke/secret-steps.ts';
import { nginxSteps } from './smoke/server-steps.ts';
import { stackSteps } from './smoke/stack-steps.ts';
import { taskSteps } from './smoke/task-steps.ts';
import { treeSteps } from './smoke/tree-steps.ts';
import { updateSteps } from './smoke/update-steps.ts';
import { volumeSteps } from './smoke/volume-steps.ts';

const cluster = sharedCluster();

// CI runs these in main-job.test.ts.
describe('four hosts', { tags: ['long'] }, () => {
  joinSteps(cluster);
});
describe('shoal doctor', () => {
  doctorSteps(cluster);
});
// The leave steps come before any engine restart, which changes the engine's own firewall rules.
describe('a worker that leaves', () => {
  leaveSteps(cluster);
});
describe('a stack', () => {
  stackSteps(cluster);
});
describe('service names', () => {
  nameSteps(cluster);
});
describe('a firewall of plain rules', () => {
  firewallSteps(cluster);
});
describe('a release', () => {
  releaseSteps(cluster);
});
describe('file trees', () => {
  treeSteps(cluster);
});
describe('the behaviours of Compose', () => {
  composeLabelSteps(cluster);
});
describe('a pushed image', () => {
  imageSteps(cluster);
});
describe('jobs', () => {
  jobSteps(cluster);
});
if (!isLongRun) anyEngineSteps();
describe('a task on another node', () => {
  taskSteps(cluster);
});
describe('a volume', () => {
  volumeSteps(cluster);
});
describe('drain and rebalance', () => {
  moveSteps(cluster);
});
describe('a service under update', () => {
  updateSteps(cluster);
});
describe('the routing mesh', () => {
  meshSteps(cluster);
});
describe('the copies of a volume', () => {
  copySteps(cluster);
});
describe('secrets and configs', () => {
  secretSteps(cluster);
});
describe('the dashboard and the remote API', () => {
  dashboardSteps(cluster);
  roleSteps(cluster);
  describe('an admin in the browser', { tags: ['long'] }, () => {
    operateSteps(cluster);
  });
});

/** These test the managers and the proxy, so the gate does not repeat them on another engine. */
function anyEngineSteps(): void {
  describe('shoal status', () => {
    problemSteps(cluster);
  });
  describe('shoal explain and shoal timeline', () => {
    explainSteps(cluster);
  });
  describe('a route to real servers', () => {
    nginxSteps(cluster);
  });
  describe('an HTTP route', () => {
    routeSteps(cluster);
  });
}
