/**
 * A cluster of rented servers: no private network, NAT, firewalls that drop UDP, and one address for visitors.
 *
 * The groups share the hosts and run in order. Each removes its services and leaves the cluster healthy and unencrypted, so `-t` can select one.
 */
import { describe } from 'vitest';

import { addressSteps } from './public-networks/address-steps.ts';
import { encryptionSteps } from './public-networks/encryption-steps.ts';
import { floatingSteps } from './public-networks/floating-steps.ts';
import { pathSteps } from './public-networks/path-steps.ts';
import { switchSteps } from './public-networks/switch-steps.ts';
import { Cluster } from './lib/project-cluster.ts';
import { cloneSteps } from './public-networks/clone-steps.ts';

const cluster = new Cluster({});

describe('floating address', () => {
  floatingSteps(cluster);
});

describe('encryption', () => {
  encryptionSteps(cluster);
});

describe('obstacles to the switch', () => {
  switchSteps(cluster);
});

describe('paths', () => {
  pathSteps(cluster);
});

addressSteps(cluster);

cloneSteps(cluster);
