import { driverMutants } from './driver.ts';
import { electionMutants } from './elections.ts';
import type { Mutant } from './mutant.ts';
import { quorumMutants } from './quorums.ts';
import { replicationMutants } from './replication.ts';
import { storageMutants } from './storage.ts';

/** All mutants (deliberate bugs) that the mutation test applies. */
export const catalogue: readonly Mutant[] = [
  ...electionMutants,
  ...quorumMutants,
  ...replicationMutants,
  ...storageMutants,
  ...driverMutants,
];
