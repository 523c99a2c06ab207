// The suites of the tests that CI does not run. CONTRIBUTING.md says which to run for which change.

/**
 * Each entry is a glob under test/, without `.test.ts`. A plain entry selects only files that have long tests.
 * With `@VARIANT`, every matching file runs whole on the programs that run-file.sh sets up for that variant.
 * Files start in this order, so the slowest come first.
 */
export const suites: Readonly<Record<string, readonly string[]>> = {
  // `npm run test:long`: what a user's data depends on. It may take 75 minutes on two cores.
  release: [
    'e2e/project-data@current-engine',
    'e2e/rewind.long',
    'e2e/postgres-upgrade.long',
    'e2e/lost-managers.long',
    'e2e/upgrade@current-engine',
    'e2e/restorable-backups.long',
    'e2e/servers-restore.long',
    'e2e/tutorial.long',
    'e2e/{stopped,servers,image}-upgrade.long',
    'e2e/{backup,cluster-schedule,restore-rehearsal}.long',
    'integration/manager/released-checksum.long',
    'integration/node/{level-*-data-root,older-cluster.long,released-certificates.long}',
  ],
  deploys: [
    'e2e/{site-deploys,stack-operations.long}@current-engine',
    'e2e/{as-compose,build,image-stores,images}.long@current-engine',
    'e2e/{deploy,images,planned-restarts}.long',
    'integration/cli/compose.long',
    'integration/worker/executor/{layer-export,uploaded-images}@current-engine',
  ],
  volumes: [
    'e2e/volumes.long',
    'integration/worker/{backups,volumes}/*',
    'integration/worker/backups/pauses.long@current-engine',
    'integration/worker/backups/{backup-jobs,checkpoints,damaged-restore}.long@current-restic',
    'integration/worker/backups/{*restic,checks,shared-repository,snapshot-files}@current-restic',
    'integration/worker/backups/{shadow-copies.long,backup-files,path-files}@rust-coreutils',
    'integration/worker/volumes/{move,archives}@rust-coreutils',
    'integration/node/{backup,backup.long,restore-location.long}',
    'integration/cli/backup',
  ],
  networks: [
    'e2e/public-networks.long',
    'e2e/{https,connection-draining,process-restarts,traffic}.long',
    'e2e/{attachable-networks,dns-names,routed-hosts}.long',
    'e2e/{attachable-networks,dns-names,encrypted-networks}.long@current-engine',
    'integration/worker/network/data-plane.long@current-engine',
    'integration/{worker/network,proxy}/*',
    'integration/node/{ipv6-hosts,routes}.long',
    'unit/worker/{dataplane,probes,proxy}/**/*',
  ],
  managers: [
    'e2e/{several-managers,certificates}.long',
    'integration/node/{managers,certificates,membership-edges,waiting-commands}.long',
    'integration/node/{joining,wrong-clock}',
    'integration/{consensus,common/platform/grpc}/*',
  ],
  'docker-api': [
    'e2e/{as-swarm-mode,import-swarm.long,one-node.long}',
    'e2e/{as-swarm-mode,cluster-features,import-swarm.long,one-node.long}@current-engine',
    'e2e/{pass-through,pass-through-streams,service-logs,task-streams,userns-remap}.long',
    'e2e/{api-answers,pass-through,service-logs,userns-remap}.long@current-engine',
    'integration/{httpapi,common/platform/engine,worker/executor}/*',
    'integration/httpapi/docker-{client,engine.long}@current-engine',
    'integration/{common/platform/engine/client,worker/executor/docker-executor}.long@current-engine',
  ],
  monitoring: [
    'integration/node/{dashboard*,nats-events,remote-api-label}.long',
    'integration/deploy/monitoring.long',
    'integration/manager/reports/events/publisher',
    'integration/manager/reports/events/publisher@current-nats',
  ],
  standbys: ['e2e/standby*.long', 'sim/standby/*', 'integration/worker/standby/*@rust-coreutils'],
  servers: [
    'e2e/{servers,servers-clients,servers-failover,servers-nat,install,quickstart}.long',
    'integration/deploy/worker-code.long',
  ],
  'slow-machines': ['e2e/slow-hosts.long'],
  'small-disks': [
    'e2e/{small-disks,engine-disk}.long@current-engine',
    'e2e/{engine-disk,full-disk}.long',
    'integration/worker/build-cache.long',
    'integration/worker/build-cache.long@current-engine',
  ],
  simulations: ['sim/{pairs,guards,raft,rewind}/*', 'sim/*', 'unit/manager/**/*'],
  'test-tools': ['integration/testbed/*', 'unit/{lib,soak}/*'],
  benchmarks: ['bench/**/!(life-size-edit)'],
  'life-size': ['bench/life-size-edit@life-size'],
};

/** These emulate machines, generate load or need both cores of a small machine. Each runs alone, after the others. */
export const runAlone: readonly string[] = [
  'e2e/{servers,servers-clients,standby*}.long',
  'e2e/cluster-features',
  'bench/**/*',
];

/** The tagged tests of these files build on their untagged ones. */
export const runWhole: readonly string[] = ['integration/node/backup', 'sim/*seeds'];
