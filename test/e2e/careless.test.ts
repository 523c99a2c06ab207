/**
 * A careless user deploys sites on three hosts: gunicorn without a health check, and with little traffic. "Succeeded" must mean that the site
 * works, and "No problems" that it still does.
 *
 * The groups share the hosts and run in order. Each removes its stacks and leaves the hosts healthy, so `-t` can select one.
 */
import { describe } from 'vitest';

import { evidenceSteps, outageSteps, probeSteps } from './careless/evidence-steps.ts';
import { failoverSteps } from './careless/failover-steps.ts';
import { faultSteps } from './careless/fault-steps.ts';
import { imageSteps } from './careless/image-steps.ts';
import { fetchSteps } from './careless/fetch-steps.ts';
import { firstStartSteps } from './careless/first-start-steps.ts';
import { groupSteps } from './careless/group-steps.ts';
import { limitSteps } from './careless/limit-steps.ts';
import { mountSteps } from './careless/mount-steps.ts';
import { oneOffSteps } from './careless/one-off-steps.ts';
import { readmeSteps } from './careless/readme-steps.ts';
import { readySteps } from './careless/ready-steps.ts';
import { preStopStep, sidecarSteps } from './careless/sidecar-steps.ts';
import { scalingSteps } from './careless/scaling-steps.ts';
import { loadSiteImage } from './careless/site.ts';
import { backendStep, verdictSteps } from './careless/verdict-steps.ts';
import { verbSteps } from './careless/verb-steps.ts';
import { Cluster } from './lib/project-cluster.ts';
import { sharedHostSteps } from './team/shared-host-steps.ts';
import { digestSteps } from './careless/digest-steps.ts';
import { renameSteps } from './careless/rename-steps.ts';
import { routeSteps } from './careless/route-steps.ts';
import { editSteps } from './careless/edit-steps.ts';
import { earlySteps } from './careless/early-steps.ts';

const cluster = new Cluster({ site: loadSiteImage });

describe('pushed images', () => {
  imageSteps(cluster);
});

describe('having it before giving up the old one', () => {
  fetchSteps(cluster);
  digestSteps(cluster);
});

describe('ready means reachable', () => {
  readySteps(cluster);
});

describe('early health checks', () => {
  earlySteps(cluster);
});

describe('a renamed site', { tags: ['long'] }, () => {
  renameSteps(cluster);
});

describe('first starts', () => {
  firstStartSteps(cluster);
});

describe('one-offs', () => {
  oneOffSteps(cluster);
});

describe("a README's instructions", { tags: ['long'] }, () => {
  readmeSteps(cluster);
});

describe('mounts as under Compose', { tags: ['long'] }, () => {
  mountSteps(cluster);
  editSteps(cluster);
});

describe('placement groups', { tags: ['long'] }, () => {
  groupSteps(cluster);
});

describe('limits of the proxy', () => {
  limitSteps(cluster);
});

describe('a file that is mounted without :ro', { tags: ['long'] }, () => {
  failoverSteps(cluster);
});

describe('faults and status', () => {
  faultSteps(cluster);
});

describe('verdicts by what clients see', () => {
  verdictSteps(cluster);
  backendStep(cluster);
});

describe('several routes and their timeouts', { tags: ['long'] }, () => {
  routeSteps(cluster);
});

describe('probes, calls and machines', { tags: ['long'] }, () => {
  probeSteps(cluster);
  evidenceSteps(cluster);
  outageSteps(cluster);
});

describe('sidecars and hooks', () => {
  sidecarSteps(cluster);
  preStopStep(cluster);
});

describe('scaling', () => {
  scalingSteps(cluster);
});

describe('the verbs of Compose', () => {
  verbSteps(cluster);
});

describe('a stack token beside other stacks', () => {
  sharedHostSteps(cluster);
});
