import { matchesGlob } from 'node:path';

/**
 * The class of a source folder: pure, shell, edge or browser code, or tests, which have no
 * restrictions.
 */
export type CodeClass = 'pure' | 'shell' | 'edge' | 'browser' | 'test';

export interface Folder {
  /** The folder's path from the repository root, with forward slashes; '.' is the root. It may be a glob, also of files. */
  readonly path: string;
  readonly codeClass: CodeClass;
  /** Folders whose every file may be imported, besides its own. */
  readonly mayImport: readonly string[];
  /** Sibling folders of which this folder may import only `port.ts`. */
  readonly mayImportPortOf: readonly string[];
  /** npm packages that may be imported. */
  readonly packages: readonly string[];
  /**
   * If true, this entry covers only the files directly in the folder, and each subfolder needs its
   * own entry.
   */
  readonly flat: boolean;
}

/** The modules of Node.js that pure and shell code may import. `tsconfig/pure.d.ts` names the functions. */
export const deterministicModules: readonly string[] = [
  'node:crypto',
  'node:path/posix',
  'node:zlib',
];

type Options = Partial<Pick<Folder, 'mayImportPortOf' | 'packages' | 'flat'>>;

/** Every folder of a component may import its deadlines. */
const deadlineFiles = ['manager', 'worker', 'node', 'cli'].map((name) => `${name}/deadlines.ts`);

function folder(
  codeClass: CodeClass,
  path: string,
  mayImport: readonly string[],
  options: Options = {},
): Folder {
  const own = deadlineFiles.filter((file) => file.split('/')[0] === path.split('/')[0]);
  const imports = { mayImport: [...mayImport, ...own], mayImportPortOf: [], packages: [] };
  return { path, codeClass, ...imports, flat: false, ...options };
}

/** The siblings of which a folder may import every file. */
const partners: Readonly<Record<string, readonly string[]>> = {
  'manager/consensus/thread': ['manager/consensus/transport'],
  'worker/backups': ['worker/volumes'],
  'worker/backups/platform': ['worker/volumes', 'worker/volumes/platform'],
  'worker/executor': ['worker/images'],
  'worker/images': ['worker/executor'],
  'worker/volumes': ['worker/backups'],
  'worker/volumes/platform': ['worker/backups', 'worker/backups/platform'],
};

/** Declares sibling folders that may import only each other's `port.ts`. */
function row(paths: readonly string[], mayImport: readonly string[]): Folder[] {
  return paths.map((path) =>
    folder('shell', path, [...mayImport, ...(partners[path] ?? [])], {
      mayImportPortOf: paths.filter((other) => other !== path),
    }),
  );
}

const shapes = ['common/pure', 'proto/gen', 'proto/http'];
const common = ['common/pure', 'common/ports', 'common/run'];
const shared = [...common, 'proto/gen', 'proto/http', 'proto/rpc', 'proto/ports', 'proto/streams'];
const deciders = ['manager/scheduler', 'manager/orchestrator', 'manager/allocator'];
/** What specs mean. The first two folders of features belong here, because a spec names its stack and its image. */
const specs = ['manager/specs', 'manager/stacks/rules', 'manager/images/rules'];
/** The other rules that the scheduler and the orchestrator follow. */
const dataRules = ['volumes', 'standby', 'backups', 'logs'].map((name) => `manager/${name}/rules`);
const rules = ['manager/store', ...specs, ...dataRules];
const model = [...rules, 'manager/operations', 'manager/lifecycle', 'manager/traffic'];
/** The pure code of a feature's subfolder, which may ask the deciders. */
const subjectRules = ['stacks', 'images', 'backups'].map((name) => `manager/${name}/*/rules`);
const reports = [
  'manager/reports/explain',
  'manager/reports/timeline',
  ...subjectRules,
  'manager/mesh',
];
const placement = ['manager/volumes/placement', 'manager/standby/placement'];
const aboveReports = ['manager/volumes/transition', ...placement, 'manager/reports/problems'];
const managerPure = [
  ...model,
  'manager/agents/liveness',
  ...deciders,
  ...reports,
  ...aboveReports,
  'manager/reports/risks',
];
/** The use cases and the leader's jobs of each feature. They build on `controlapi` and on each other. */
const features = [
  'manager/access',
  'manager/backups',
  'manager/images',
  'manager/logs',
  'manager/reports/api',
  'manager/reports/usage',
  'manager/routes',
  'manager/stacks',
  'manager/standby',
  'manager/volumes',
];
const aboveFeatures = ['manager/bootstrap', 'manager/rpc', 'manager/reports/metrics'];
const managerRow = [
  'manager/loop',
  'manager/consensus',
  'manager/proposer',
  'manager/agents/observed',
  'manager/agents/dispatcher',
  'manager/membership',
  'manager/ca',

  'manager/logs/broker',
  'manager/agents/calls',
  'manager/reports/events',
];
const belowApi = [
  'manager/access/scope',
  'manager/agents/usage',
  'manager/https',
  'manager/reports/notify',
  'manager/time',
];
const api = ['manager/controlapi', 'manager/controlapi/validate'];
const managerAll = [
  'manager/raft',
  ...managerPure,
  ...managerRow,
  'manager/leader',
  ...belowApi,
  ...api,
  ...features,
  ...aboveFeatures,
  'manager',
];
const managerEdge = [
  'manager/consensus/transport',
  'manager/consensus/thread',
  'manager/ca/signer',
  'manager/reports/events/nats',
  'manager/https/platform',
  'manager/reports/notify/platform',
];
const workerPure = ['worker/task', 'worker/dataplane'];
const workerRow = [
  'worker/attachments',
  'worker/backups',
  'worker/disk',
  'worker/floating',
  'worker/images',
  'worker/journal',
  'worker/logs',
  'worker/executor',
  'worker/network',
  'worker/probes',
  'worker/proxy',
  'worker/standby',
  'worker/usage',
  'worker/volumes',
];
const workerAll = [...workerPure, ...workerRow, 'worker/agent', 'worker'];
const workerEdge = [
  'worker/backups/platform',
  'worker/floating/host',
  'worker/network/kernel',
  'worker/probes/sockets',
  'worker/proxy/process',
  'worker/standby/platform',
  'worker/volumes/platform',
];
const nodeEdge = [
  'node/identity',
  'node/metrics',
  'node/dataroot',
  'node/httpapi/adapter',
  'node/remoteapi',
];
const edgeBase = [...shared, 'common/platform'];
const wholeNode = [
  ...edgeBase,
  ...managerAll,
  ...managerEdge,
  ...workerAll,
  ...workerEdge,
  'node/lifecycle',
  'node/httpapi',
  'node/doctor',
  'node/doctor/host',
  'node/roles',
  ...nodeEdge,
];

function commonAndProto(): Folder[] {
  return [
    folder('pure', 'common/pure', []),
    folder('pure', 'proto/gen', ['common/pure']),
    folder('pure', 'proto/http', ['common/pure']),
    folder('shell', 'common/ports', ['common/pure']),
    folder('shell', 'proto/rpc', [...shapes, 'common/ports']),
    folder('shell', 'proto/ports', [...shapes, 'common/ports']),
    folder('shell', 'proto/streams', [...common, 'proto/gen', 'proto/ports']),
    folder('shell', 'common/run', common),
    folder('edge', 'common/platform', common, {
      packages: ['@grpc/grpc-js', 'croner', 'pino', 'prom-client'],
    }),
    folder('edge', 'proto/generate', shapes, { packages: ['protobufjs'] }),
  ];
}

/** Declares folders that may import each other. */
function layer(codeClass: CodeClass, paths: readonly string[], below: readonly string[]): Folder[] {
  return paths.map((path) => folder(codeClass, path, [...below, ...paths]));
}

function pureManager(): Folder[] {
  const belowReports = [...shapes, ...model, ...deciders];
  return [
    folder('pure', 'manager/raft', []),
    folder('pure', 'manager/store', shapes),
    folder('pure', 'manager/agents/liveness', shapes),
    ...layer('pure', specs, [...shapes, 'manager/store']),
    ...layer('pure', dataRules, [...shapes, 'manager/store', ...specs]),
    folder('pure', 'manager/operations', [...shapes, ...rules]),
    folder('pure', 'manager/lifecycle', [...shapes, ...rules, 'manager/operations']),
    folder('pure', 'manager/traffic', [...shapes, 'manager/store', ...specs]),
    folder('pure', 'manager/scheduler', [...shapes, ...model]),
    folder('pure', 'manager/allocator', [...shapes, ...model]),
    folder('pure', 'manager/orchestrator', [
      ...shapes,
      ...model,
      'manager/allocator',
      'manager/scheduler',
    ]),
    folder('pure', 'manager/reports/timeline', [...shapes, ...model]),
    ...layer('pure', subjectRules, [...belowReports, 'manager/reports/timeline']),
    folder('pure', 'manager/reports/explain', [
      ...belowReports,
      'manager/reports/timeline',
      ...subjectRules,
    ]),
    folder('pure', 'manager/mesh', [...shapes, ...model, 'manager/reports/timeline']),
    folder('pure', 'manager/volumes/transition', [...belowReports, ...reports]),
    ...layer('pure', placement, [...belowReports, ...reports, 'manager/volumes/transition']),
    folder('pure', 'manager/reports/problems', [...belowReports, ...reports, ...aboveReports]),
    folder('pure', 'manager/reports/risks', [...belowReports, ...subjectRules, ...aboveReports]),
    folder('pure', 'manager/controlapi/validate', [...shapes, ...managerPure]),
  ];
}

function manager(): Folder[] {
  const belowLeader = [...shared, ...managerPure, ...managerRow];
  const belowFeatures = [...belowLeader, 'manager/leader', ...belowApi, ...api];
  return [
    ...pureManager(),
    ...row(managerRow, [...shared, 'manager/raft', ...managerPure]),
    folder('shell', 'manager/leader', belowLeader),
    ...belowApi.map((path) => folder('shell', path, [...belowLeader, 'manager/leader'])),
    folder('shell', 'manager/controlapi', [...belowFeatures]),
    ...layer('shell', features, belowFeatures),
    ...aboveFeatures.map((path) =>
      folder('shell', path, [...belowFeatures, 'manager/raft', ...features]),
    ),
    folder('shell', 'manager', [...shared, ...managerAll], { flat: true }),
    ...managerEdge.map((path) => edgeOf(path, [...shared, 'manager/raft', ...managerPure])),
  ];
}

function worker(): Folder[] {
  return [
    ...workerPure.map((path) => folder('pure', path, shapes)),
    ...row(workerRow, [...shared, ...workerPure]),
    folder('shell', 'worker/agent', [...shared, ...workerPure, ...workerRow]),
    folder('shell', 'worker', [...shared, ...workerAll], { flat: true }),
    ...workerEdge.map((path) => edgeOf(path, [...shared, ...workerPure])),
  ];
}

const edgePackages: Readonly<Record<string, readonly string[]>> = {
  'manager/consensus/transport': ['@grpc/grpc-js'],
  'manager/ca/signer': ['@peculiar/x509', 'reflect-metadata'],
  'manager/reports/events/nats': ['nats'],
  'manager/reports/notify/platform': ['nodemailer'],
  'node/metrics': ['prom-client'],
  'node/remoteapi': ['ws'],
  'worker/proxy/process': ['apache-md5', 'bcryptjs', 'dns-packet'],
};

/**
 * Declares an edge folder. It may import its parent, whatever the parent may import, and the
 * platform code.
 */
function edgeOf(path: string, parentMayImport: readonly string[]): Folder {
  const parent = path.slice(0, path.lastIndexOf('/'));
  return folder(
    'edge',
    path,
    [...parentMayImport, 'common/platform', parent, ...(partners[path] ?? [])],
    {
      packages: edgePackages[path] ?? [],
    },
  );
}

const cliRender = ['cli/render', 'cli/commands/*/render'];
const cliEdge = ['cli', 'cli/platform', 'cli/commands/*/*options.ts', 'cli/commands/*/platform'];

function nodeAndClient(): Folder[] {
  return [
    folder('pure', 'node/lifecycle', shapes),
    folder('pure', 'node/doctor/judge', shapes),
    folder('shell', 'node/doctor', [...shared, ...managerAll, ...workerAll, 'node/doctor/judge']),
    edgeOf('node/doctor/host', shared),
    folder('shell', 'node/httpapi', [...shared, ...managerAll, ...workerAll, 'node/lifecycle'], {
      packages: ['rou3'],
    }),
    folder('shell', 'node/roles', [...shared, ...managerAll, ...workerAll, 'node/lifecycle']),
    ...nodeEdge.map((path) =>
      folder('edge', path, wholeNode, { packages: edgePackages[path] ?? [] }),
    ),
    folder('edge', 'node/daemon', wholeNode),
    ...cliRender.map((path) => folder('pure', path, [...shapes, ...cliRender])),
    folder('pure', 'cli/compose', shapes, { packages: ['yaml'] }),
    folder('shell', 'cli/commands', [...shared, ...cliRender, 'cli/compose'], {
      packages: ['commander', 'age-encryption'],
    }),
    ...cliEdge.map((path) =>
      folder('edge', path, [...edgeBase, ...cliEdge, 'cli/commands', ...cliRender, 'cli/compose'], {
        packages: ['commander'],
        flat: path === 'cli',
      }),
    ),
    folder('edge', 'deploy', [...edgeBase, ...cliEdge, ...cliRender], { packages: ['rolldown'] }),
  ];
}

/**
 * Every source folder with its class and the imports it may use. Add a new folder here only, then
 * run `npm run generate` to update the TypeScript projects. The linter reads this table directly.
 */
export const layout: readonly Folder[] = [
  ...commonAndProto(),
  ...deadlineFiles.map((path) => folder('pure', path, [])),
  ...manager(),
  ...worker(),
  ...nodeAndClient(),
  folder('browser', 'dashboard', ['common/pure', 'proto/http'], {
    packages: ['preact', '@preact/signals', 'uplot', '@xterm/xterm', '@xterm/addon-fit'],
  }),
  folder('pure', 'tsconfig/pure.d.ts', []),
  folder('shell', 'tsconfig/shell.d.ts', []),
  folder('test', 'test', []),
  folder('test', '.', [], { flat: true, packages: ['vitest', 'oxlint'] }),
];

/** Globs for the files of one class. `exclude` names the nested folders of other classes. */
export function globsOf(codeClass: CodeClass): { include: string[]; exclude: string[] } {
  const own = layout.filter((each) => each.codeClass === codeClass);
  const nested = layout.filter(
    (each) =>
      each.codeClass !== codeClass &&
      own.some(
        (outer) =>
          each.path.startsWith(`${outer.path}/`) &&
          (!outer.flat || deadlineFiles.includes(each.path)),
      ),
  );
  return { include: own.map(globOf).sort(), exclude: nested.map(globOf).sort() };
}

function globOf({ path, flat }: Folder): string {
  if (path.endsWith('.ts')) return path;
  return flat ? `${path}/*.ts` : `${path}/**/*.ts`;
}

/** The deepest folder of the table that contains `file`. */
export function folderOf(file: string): Folder | undefined {
  const directory = file.includes('/') ? file.slice(0, file.lastIndexOf('/')) : '.';
  const holds = (candidate: Folder): boolean => {
    const { path, flat } = candidate;
    if (path.includes('*') || path.endsWith('.ts')) return matchesGlob(file, globOf(candidate));
    return flat ? directory === path : `${directory}/`.startsWith(`${path}/`);
  };
  let deepest: Folder | undefined;
  for (const candidate of layout) {
    if (holds(candidate) && candidate.path.length > (deepest?.path.length ?? -1))
      deepest = candidate;
  }
  return deepest;
}
