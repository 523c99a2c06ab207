/** The config that `cluster upgrade`, `reboot` and `rm` hold as a lease. Its labels `verb` and `node` name the work in progress. */
export const clusterLockName = 'shoal-cluster-lock';

/** A lease that is not renewed for this long has expired, and another command may take it. */
export const clusterLockMs = 120_000;
/** The cluster label that holds the heartbeat period, in milliseconds, to which `cluster upgrade` has yet to return. */
export const formerHeartbeatLabel = 'shoal.upgrade.heartbeat';
