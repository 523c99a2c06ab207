// The Compose projects of a walk. Their programs read what they are to do from their variables.

/** What is wrong with a bad version. */
export type Defect = 'crashes' | 'errors' | 'deaf' | 'unhealthy' | 'noImage' | 'badMigration';

export interface Web {
  readonly image: string;
  readonly version: number;
  readonly replicas: number;
  readonly isChecked: boolean;
  readonly startSeconds: number;
  /** It listens on port 22 while it starts. */
  readonly hasEarlyPort: boolean;
  /** The key of a volume for its uploads, or empty. */
  readonly volume: string;
  /** It has `build: .`, which adds a file with its version to `image`. */
  readonly isBuilt?: boolean;
  /** With `isBuilt`, the worker and the migration have the same build, and their own entrypoints. */
  readonly sharesBuild?: boolean;
  /** Its visitors use the second of two routes. The first leads to port 81, which never answers with errors. Only simulated sites have it. */
  readonly hasConsole?: boolean;
  /** It mounts a folder of the project that has a file with its version. */
  readonly files?: 'readOnly' | 'writable' | '';
}

export interface Database {
  readonly name: string;
  readonly image: string;
  readonly version: number;
  readonly isChecked: boolean;
  /** The key of its volume, or the full name of one that the stack has. Without one, it has only those of its image. */
  readonly volume: string;
  /** The volume has a `name`, so all stacks of the project mean the same one. */
  readonly isFixedName: boolean;
  readonly backupMode: 'pause' | 'stop';
}

export interface Worker {
  readonly version: number;
  readonly stopSeconds: number;
  /** It exits if another instance runs. */
  readonly isSingleton: boolean;
  readonly stopsFirst?: boolean;
}

export interface Migration {
  readonly version: number;
  /** It takes this many commits, three seconds apart, and as long to stop. Only simulated migrations have this and the next field. */
  readonly commits?: number;
  /** It continues after its database has restarted, instead of failing. */
  readonly reconnects?: boolean;
}

export interface Project {
  readonly web: Web;
  readonly db?: Database | undefined;
  /** Only with a database. The site fails without the schema of its migration. */
  readonly migrate?: Migration | undefined;
  /** Only with a database. It reads the database for this long, every minute, and its runs may overlap. Only the simulator has it. */
  readonly cron?: { readonly seconds: number } | undefined;
  readonly worker?: Worker | undefined;
  readonly sidecar?: { readonly version: number } | undefined;
}

/** Changes the services that the project has, then adds and removes some. An edit fits every project, so a plan can lose any step. */
export interface Edit {
  readonly change?: { readonly [Role in keyof Project]?: Partial<Project[Role]> };
  readonly add?: Partial<Project>;
  readonly remove?: Exclude<keyof Project, 'web'>;
}

/** Where each database keeps its files, and the `VOLUME` that its image declares. */
export const databases: Readonly<Record<string, { directory: string; volume?: string }>> = {
  'postgres:16': { directory: '/var/lib/postgresql/data', volume: '/var/lib/postgresql/data' },
  'postgres:17': { directory: '/var/lib/postgresql/data', volume: '/var/lib/postgresql/data' },
  'postgres:18': { directory: '/var/lib/postgresql/18/docker', volume: '/var/lib/postgresql' },
  'store:1': { directory: '/data', volume: '/data' },
  'store:2': { directory: '/data', volume: '/data' },
  'store:3': { directory: '/srv/store', volume: '/srv/store' },
  'store:bare': { directory: '/data' },
};

export const stacks = { production: 'shop', preview: 'pr-1' } as const;

const builtVersion = '/app/version';
const mountedFolder = '/srv/public';

export function databasePort(stack: string): number {
  return stack === stacks.production ? 5432 : 5433;
}

export function edited(project: Project, { change = {}, add, remove }: Edit): Project {
  const services = Object.entries(project).map(([role, one]) => [
    role,
    { ...one, ...change[role] },
  ]);
  const all = { ...add, ...Object.fromEntries(services) };
  if (remove !== undefined) delete all[remove];
  return all;
}

export function composeFile(
  project: Project,
  stack: string,
  defect?: Defect,
  updates = '',
): string {
  const { web, db, cron, worker, sidecar } = project;
  const migrate = db && project.migrate;
  const afterDatabase = db && {
    [db.name]: { condition: db.isChecked ? 'service_healthy' : 'service_started' },
  };
  const afterMigration = migrate && { migrate: { condition: 'service_completed_successfully' } };
  const services = {
    web: {
      ...webService(project, stack, defect),
      depends_on: { ...afterDatabase, ...afterMigration },
    },
    ...(db && { [db.name]: databaseService(db, stack) }),
    migrate: migrate && {
      ...programOf(web, 'migrate'),
      environment: {
        DATABASE: db.name,
        SCHEMA: migrate.version,
        DEFECT: defect === 'badMigration' ? defect : '',
        ...(migrate.commits && { COMMITS: migrate.commits, STOP_SECONDS: 3 }),
        ...(migrate.reconnects && { RECONNECTS: 1 }),
      },
      depends_on: afterDatabase,
    },
    cron: db && cron && { ...cronService(cron.seconds), depends_on: afterDatabase },
    worker: worker && { ...programOf(web, 'worker'), ...workerService(worker) },
    sidecar: sidecar && {
      image: 'sidecar:1',
      restart: 'always',
      network_mode: 'service:web',
      environment: { VERSION: sidecar.version },
    },
  };
  const volumes = {
    ...(web.volume && { [web.volume]: {} }),
    ...(db?.volume && { [db.volume]: volumeDefinition(db, stack) }),
  };
  return JSON.stringify(
    { name: stack, services, volumes, ...(updates && { 'x-shoal': { updates } }) },
    undefined,
    2,
  );
}

/** The texts of the files beside `compose.yaml`, by their relative paths. */
export function projectFiles({ web }: Project, defect?: Defect): Record<string, string> {
  return {
    ...(web.isBuilt && {
      Dockerfile: `FROM ${siteImage(web, defect)}\nCOPY version ${builtVersion}\n`,
      '.dockerignore': 'compose.yaml\npublic\n',
      version: `${web.version}\n`,
    }),
    ...(web.files && { 'public/version': `${web.version}\n` }),
  };
}

/** False if the project has no service that could have the defect. */
export function canHave({ web, db, migrate }: Project, defect: Defect): boolean {
  if (defect === 'badMigration') return db !== undefined && migrate !== undefined;
  return defect !== 'unhealthy' || web.isChecked;
}

function siteImage({ image }: Web, defect?: Defect): string {
  return defect === 'noImage' ? 'site:0' : image;
}

function programOf({ isBuilt, sharesBuild }: Web, name: string): object {
  return isBuilt && sharesBuild
    ? { build: '.', entrypoint: [`/walk/${name}`] }
    : { image: `${name}:1` };
}

/**
 * The site's page is `version` and the distinct values of `VERSION` and of the files in `VERSION_FILES`, so one stale source spoils it.
 * Where files hold the version, only a stored variable repeats it. A deploy must notice by itself that they have changed.
 */
function versionVariables({ version, isBuilt, files }: Web): object {
  const paths = [isBuilt && builtVersion, files && `${mountedFolder}/version`].filter(Boolean);
  if (paths.length === 0) return { VERSION: version };
  const isStored = typeof version === 'string';
  return { VERSION: isStored ? version : '', VERSION_FILES: paths.join(' ') };
}

function webService(
  { web, db, migrate, sidecar }: Project,
  stack: string,
  defect?: Defect,
): object {
  const route = { host: `${stack}.test`, port: 80, tls: 'off' };
  return {
    ...(web.isBuilt ? { build: '.' } : { image: siteImage(web, defect) }),
    restart: 'always',
    environment: {
      ...versionVariables(web),
      ...(web.hasConsole && { CONSOLE: 1 }),
      START_SECONDS: web.startSeconds,
      EARLY_PORT: web.hasEarlyPort ? 22 : '',
      DATABASE: db?.name ?? '',
      SCHEMA: (db && migrate?.version) ?? '',
      DEFECT: defect === undefined || defect === 'badMigration' ? '' : defect,
    },
    healthcheck: web.isChecked
      ? healthcheck(web.startSeconds, web.startSeconds === 0 && !sidecar)
      : undefined,
    volumes: [
      web.volume && `${web.volume}:/srv/uploads`,
      web.files && `./public:${mountedFolder}${web.files === 'readOnly' ? ':ro' : ''}`,
    ].filter(Boolean),
    deploy: { replicas: web.replicas },
    'x-shoal': {
      route: web.hasConsole ? [{ host: `console.${stack}.test`, port: 81 }, route] : route,
    },
  };
}

function databaseService(db: Database, stack: string): object {
  const path = db.image.startsWith('postgres') ? databases[db.image].volume : '/data';
  return {
    image: db.image,
    restart: 'always',
    environment: { VERSION: db.version },
    stop_signal: 'SIGINT',
    ports: [`0.0.0.0:${databasePort(stack)}:5432`],
    healthcheck: db.isChecked ? healthcheck(5) : undefined,
    volumes: db.volume ? [`${db.volume}:${path}`] : [],
    deploy: { labels: { 'shoal.backup.mode': db.backupMode } },
  };
}

function volumeDefinition({ volume, isFixedName }: Database, stack: string): object {
  if (volume.startsWith(`${stack}_`)) return { name: volume };
  return isFixedName ? { name: `orders-${volume}` } : {};
}

function cronService(seconds: number): object {
  return {
    image: 'cron:1',
    environment: { RUN_SECONDS: seconds },
    'x-shoal': { cron: { schedule: '* * * * *', overlap: 'allow' } },
  };
}

function workerService({ version, stopSeconds, isSingleton, stopsFirst }: Worker): object {
  return {
    restart: 'always',
    environment: { VERSION: version, STOP_SECONDS: stopSeconds, SINGLETON: isSingleton ? 1 : '' },
    stop_grace_period: stopSeconds > 5 ? '2h' : undefined,
    deploy: stopsFirst ? { update_config: { order: 'stop-first' } } : undefined,
  };
}

/** A site that its node checks long before the engine gets the interval that people write. A site with a sidecar has to wait for the engine. */
function healthcheck(startSeconds: number, isCheckedEarly = false): object {
  return {
    test: ['CMD', '/health'],
    interval: isCheckedEarly ? '30s' : '2s',
    start_period: `${startSeconds + 10}s`,
  };
}
