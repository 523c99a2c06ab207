/**
 * A careless user deploys sites on three hosts: gunicorn without a health check, and with little traffic. "Succeeded" must mean that the site
 * works, and "No problems" that it still does.
 *
 * The groups share the hosts and run in order. Each removes its stacks and leaves the hosts healthy, so `-t` can select one.
 */
import { describe } from 'vitest';

import { evidenceSteps, outageSteps, probeSteps } from './site-deploys/evidence-steps.ts';
import { failoverSteps } from './site-deploys/failover-steps.ts';
import { faultSteps } from './site-deploys/fault-steps.ts';
import { imageSteps } from './site-deploys/image-steps.ts';
import { fetchSteps } from './site-deploys/fetch-steps.ts';
import { firstStartSteps } from './site-deploys/first-start-steps.ts';
import { groupSteps } from './site-deploys/group-steps.ts';
import { limitSteps } from './site-deploys/limit-steps.ts';
import { mountSteps } from './site-deploys/mount-steps.ts';
import { oneOffSteps } from './site-deploys/one-off-steps.ts';
import { readmeSteps } from './site-deploys/readme-steps.ts';
import { readySteps } from './site-deploys/ready-steps.ts';
import { preStopStep, sidecarSteps } from './site-deploys/sidecar-steps.ts';
import { scalingSteps } from './site-deploys/scaling-steps.ts';
import { loadSiteImage } from './site-deploys/site.ts';
import { backendStep, verdictSteps } from './site-deploys/verdict-steps.ts';
import { verbSteps } from './site-deploys/verb-steps.ts';
import { Cluster } from './lib/project-cluster.ts';
import { sharedHostSteps } from './stack-operations/shared-host-steps.ts';
import { digestSteps } from './site-deploys/digest-steps.ts';
import { renameSteps } from './site-deploys/rename-steps.ts';
import { routeSteps } from './site-deploys/route-steps.ts';
import { editSteps } from './site-deploys/edit-steps.ts';
import { earlySteps } from './site-deploys/early-steps.ts';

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
