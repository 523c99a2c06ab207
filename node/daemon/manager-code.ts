// What only a manager needs. Other files reach it through `loadManagerCode`, so that a worker does not load it.
export { laterIncarnation } from '../../manager/bootstrap/recovery.ts';
export { checkClusterSpec } from '../../manager/controlapi/validate/cluster-spec.ts';
export { planInit } from './init-plan.ts';
export { ManagerRole } from './manager-role.ts';
export { recoveryAddresses, requireWholeLog } from './recovery.ts';
export { planRestore, writeRestoredLog } from './restoring.ts';
export { RestoreLocation } from './restore-location.ts';
