/**
 * One swarm of three managers and a worker on four real hosts, used through the stock Docker client.
 *
 * Starting hosts is slow, so all steps share them and run in order. To add steps, write a module in cluster-features/ and call it here. Each
 * module removes what it created and leaves all four nodes ready.
 */
import { releaseSteps } from './cluster-features/release-steps.ts';
import { describe } from 'vitest';

import { isLongRun } from '../lib/long-run.ts';
import { sharedCluster } from './cluster-features/cluster.ts';
import { composeLabelSteps } from './cluster-features/compose-label-steps.ts';
import { copySteps } from './cluster-features/copy-steps.ts';
import { dashboardSteps } from './cluster-features/dashboard-steps.ts';
import { doctorSteps } from './cluster-features/doctor-steps.ts';
import { explainSteps } from './cluster-features/explain-steps.ts';
import { firewallSteps } from './cluster-features/firewall-steps.ts';
import { imageSteps } from './cluster-features/image-steps.ts';
import { jobSteps } from './cluster-features/job-steps.ts';
import { joinSteps } from './cluster-features/join-steps.ts';
import { leaveSteps } from './cluster-features/leave-steps.ts';
import { meshSteps } from './cluster-features/mesh-steps.ts';
import { moveSteps } from './cluster-features/move-steps.ts';
import { operateSteps } from './cluster-features/operate-steps.ts';
import { problemSteps } from './cluster-features/problem-steps.ts';
import { roleSteps } from './cluster-features/role-steps.ts';
import { nameSteps } from './cluster-features/name-steps.ts';
import { routeSteps } from './cluster-features/route-steps.ts';
import { secretSteps } from './cluster-features/secret-steps.ts';
import { nginxSteps } from './cluster-features/server-steps.ts';
import { stackSteps } from './cluster-features/stack-steps.ts';
import { taskSteps } from './cluster-features/task-steps.ts';
import { treeSteps } from './cluster-features/tree-steps.ts';
import { updateSteps } from './cluster-features/update-steps.ts';
import { volumeSteps } from './cluster-features/volume-steps.ts';

const cluster = sharedCluster();

// CI runs these in core-workflow.test.ts.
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

/** These test the managers and the proxy, so the release suite does not repeat them on another engine. */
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
