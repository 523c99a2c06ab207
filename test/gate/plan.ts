// Decides which files the gate runs, and on which programs.
import { matchesGlob } from 'node:path';

import { readText } from '../tidy/repository.ts';
import { testFiles, tierOf } from '../tiers.ts';
import { hashOf, withSteps } from './hashes.ts';

/** One test file on one variant. */
export interface Run {
  readonly name: string;
  readonly command: readonly string[];
  readonly limitMs: number;
  /** It mostly waits, or uses at most about one core, so other light files may run beside it. */
  readonly isLight?: boolean;
  readonly testHash: () => string;
  /** Why this machine cannot run the file. */
  readonly lacks?: string;
}

const projects = ['tidy', 'unit', 'conformance', 'sim', 'integration', 'e2e', 'bench'];

/** Lists of globs under test/, without `.test.ts`. The first four are the variants that run-file.sh sets up. */
export const lists = {
  /** What depends on the version of the engine or the client: the API, images, builds, logs, DNS and firewall rules. */
  'current-engine': [
    'e2e/{cluster-features,site-deploys,project-data,upgrade,as-swarm-mode}',
    'e2e/{api-answers,as-compose,attachable-networks,build,encrypted-networks,engine-disk}.long',
    'e2e/{image-stores,images,import-swarm,dns-names,one-node,pass-through,service-logs}.long',
    'e2e/{small-disks,stack-operations,userns-remap}.long',
    'integration/common/platform/engine/client.long',
    'integration/httpapi/docker-{client,engine.long}',
    'integration/worker/{build-cache,network/data-plane,backups/pauses}.long',
    'integration/worker/executor/{docker-executor.long,layer-export,uploaded-images}',
  ],
  'current-nats': ['integration/manager/reports/events/publisher'],
  'current-restic': [
    'integration/worker/backups/{*restic,backup-jobs.long,checks,damaged-restore.long}',
    'integration/worker/backups/{checkpoints.long,shared-repository,snapshot-files}',
  ],
  'rust-coreutils': [
    'integration/worker/volumes/{move,archives}*',
    'integration/worker/backups/{shadow-copies,backup-files,path-files}*',
    'integration/worker/standby/*',
  ],
  currentEngineOnly: [
    // Their long steps build on the steps that CI has run on the default engine.
    'e2e/{cluster-features,site-deploys,project-data,upgrade}',
    // Some of their steps need the containerd image store.
    'e2e/{image-stores,small-disks,stack-operations}.long',
    // CI tests builds, encryption, the API and the Compose verbs on the default engine.
    'e2e/{api-answers,as-compose,build,encrypted-networks}.long',
  ],
  /** Their tagged tests build on the untagged ones. */
  whole: ['integration/node/backup'],
  /** These also check behaviour or bound memory. The other benchmarks only measure speed, which does not gate a release. */
  benchmarks: [
    'bench/{backup/checkpoint,backup/database,cluster/large-store,fleet/fleet,raft/raft}',
    'bench/{history,http/http,http/rules,pass-through,proxy/proxy}',
  ],
  /** These emulate machines or generate load, and run alone. */
  heavy: ['e2e/{servers,servers-clients,standby*}.long', 'bench/**/*'],
  /** These may take two hours instead of 30 minutes. */
  slow: [
    'e2e/{cluster-features,site-deploys,project-data,upgrade}',
    'e2e/{servers*,standby*,public-networks,slow-hosts,small-disks,stack-operations,tutorial,lost-managers,rewind}.long',
  ],
};

const variants = ['current-engine', 'current-nats', 'current-restic', 'rust-coreutils'] as const;

export function planRuns(cores: number): Run[] {
  return projects
    .flatMap((project) => testFiles(project, undefined).toSorted())
    .flatMap((file) => runsOf(file, cores))
    // The slow files start first, so that none of them ends up running alone.
    .toSorted((a, b) => Number(b.isLight) - Number(a.isLight) || b.limitMs - a.limitMs);
}

function runsOf(file: string, cores: number): Run[] {
  const isIn = (list: keyof typeof lists) =>
    lists[list].some((glob) => matchesGlob(file, `test/${glob}.test.ts`));
  const need = /^\/\/ (Needs more than (\d+) cores?: .+)$/m.exec(readText(file));
  const run = (variant: string, ...flags: string[]): Run => ({
    name: variant === 'default' ? file : `${file}@${variant}`,
    command: ['sh', 'test/gate/run-file.sh', variant, file, ...flags],
    limitMs: (isIn('slow') ? 120 : 30) * 60_000,
    isLight: !isIn('heavy'),
    testHash: () => hashOf(withSteps(file)),
    lacks: need && cores <= Number(need[2]) ? need[1] : undefined,
  });
  const others = variants.filter(isIn).map((variant) => run(variant));
  if ((file.startsWith('test/bench/') && !isIn('benchmarks')) || isIn('currentEngineOnly'))
    return others;
  const text = withSteps(file).map(readText).join('\n');
  if (
    tierOf(file) === 'long' ||
    isIn('whole') ||
    /^import .*\b(isLongRun|findDockerClients)\b/m.test(text)
  )
    return [run('default'), ...others];
  return /tags: .*\[[^\]]*'long'/.test(text)
    ? [run('default', '--tagsFilter=long'), ...others]
    : others;
}
