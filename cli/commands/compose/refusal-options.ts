// The verbs and flags of Docker Compose that Shoal lacks, each with its nearest equivalent.
import { type Command, Option } from 'commander';

const missingVerbs: Readonly<Record<string, string>> = {
  attach: 'use "shoal compose logs -f" or "shoal compose exec"',
  bridge: 'use "docker compose bridge"',
  commit: 'use "shoal compose cp" for the files',
  create: 'use "shoal compose up -d"',
  events: 'use "shoal timeline"',
  export: 'use "shoal compose cp" or "shoal volume export"',
  images: 'use "shoal compose ps"',
  kill: 'use "shoal compose stop -t 0"',
  pause: 'use "shoal compose stop"',
  port: 'use "shoal compose ps" or "shoal port-forward"',
  publish: 'use "docker compose publish"',
  push: '"shoal compose up" pushes built images to the nodes',
  rm: 'use "shoal compose down" or "shoal service rm"',
  scale: 'use "shoal service scale STACK_SERVICE=COUNT"',
  stats: 'use "shoal top"',
  top: 'use "shoal top" or "shoal compose exec SERVICE ps"',
  unpause: 'use "shoal compose start"',
  version: 'use "shoal --version"',
  volumes: 'use "shoal volume ls"',
  wait: '"shoal compose up -d" waits for the jobs that services depend on',
  watch: 'run "shoal compose up -d" after a change',
};

const dryRun = { '--dry-run': 'only "shoal compose up --dry-run" prints a plan' };
const inBuild = (key: string): string => `set build.${key} in the Compose file`;
const same = (advice: string, ...flags: string[]): Record<string, string> =>
  Object.fromEntries(flags.map((flag) => [flag, advice]));

const missingFlags: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  compose: {
    ...dryRun,
    '--all-resources': 'Shoal creates only what services use',
    '--compatibility': 'leave it out: the deploy keys always apply',
    ...same(
      'leave it out: Shoal chooses that itself',
      '--ansi [when]',
      '--progress [kind]',
      '--parallel [count]',
    ),
  },
  up: {
    '-t, --timeout [seconds]': 'set stop_grace_period in the Compose file',
    ...same(
      'use "shoal compose run" for a command whose exit code counts',
      '--abort-on-container-exit',
      '--abort-on-container-failure',
      '--exit-code-from [service]',
    ),
    ...same(
      'use -d, then "shoal compose logs -f SERVICE"',
      '--attach [service]',
      '--no-attach [service]',
      '--attach-dependencies',
      '--no-log-prefix',
      '--menu',
    ),
    ...same('leave it out: a failed build is reported either way', '--quiet-build'),
    '--always-recreate-deps': 'name the dependencies too, with --force-recreate',
    '--no-recreate': 'use "shoal compose start"',
    '--no-start': 'use --dry-run, or "shoal compose build"',
    '-V, --renew-anon-volumes': 'declare the path disposable in x-shoal.mounts',
    '--scale [count]': 'set scale in the Compose file, or use "shoal service scale"',
    '-w, --watch': 'run the command again after a change',
  },
  down: { ...dryRun, '--rmi [kind]': 'the nodes remove unused images themselves' },
  run: {
    ...dryRun,
    ...same(
      'a one-off gets no traffic; "shoal port-forward" reaches its ports',
      '-p, --publish [port]',
      '-P, --service-ports',
      '--use-aliases',
    ),
    ...same('redirect the output', '-q, --quiet', '--quiet-build'),
    '--env-from-file [file]': "use -e, or the service's env_file",
    '--remove-orphans': 'use "shoal compose up -d --remove-orphans"',
  },
  exec: {
    ...dryRun,
    '--privileged': 'set privileged in the Compose file',
  },
  logs: { ...dryRun, '--index [number]': 'use "shoal service logs TASK"' },
  ps: {
    ...dryRun,
    '--filter [filter]': 'use --status',
    '--orphans': 'leave it out: they are always listed',
  },
  ls: { ...dryRun, '--filter [filter]': 'use --quiet with grep' },
  restart: dryRun,
  stop: dryRun,
  start: dryRun,
  pull: { ...dryRun, '--policy [policy]': 'leave it out: "shoal compose up" pulls missing images' },
  build: {
    ...dryRun,
    '--build-arg [value]': `${inBuild('args')}, because "up" builds from that file`,
    '--builder [name]': 'select it with "docker buildx use" or BUILDX_BUILDER',
    '--ssh [key]': inBuild('ssh'),
    '--push': 'leave it out: the images go to the nodes, and to no registry',
    ...same(
      'use "docker compose build"',
      '--check',
      '-m, --memory [bytes]',
      '--print',
      '--provenance [value]',
      '--sbom [value]',
      '--progress [kind]',
    ),
  },
  cp: {
    ...dryRun,
    '--all': 'name a path in a volume, which one-off tasks share with their service',
    '-a, --archive': 'use "shoal compose exec -T SERVICE tar"',
    '-L, --follow-link': "name the link's target",
  },
};

/** Makes `compose` and its verbs refuse what Shoal lacks. Help does not list these. */
export function addRefusals(compose: Command): void {
  for (const command of [compose, ...compose.commands])
    for (const [flags, advice] of Object.entries(missingFlags[command.name()] ?? {})) {
      const option = new Option(flags).hideHelp();
      command.addOption(option).on(`option:${option.name()}`, () => {
        command.error(`error: Shoal does not support ${option.long}: ${advice}`);
      });
    }
  compose.on('command:*', ([verb = '']: readonly string[]) => {
    const advice = Object.hasOwn(missingVerbs, verb) ? missingVerbs[verb] : undefined;
    compose.error(
      advice
        ? `error: Shoal has no "compose ${verb}": ${advice}`
        : `error: unknown command '${verb}'`,
    );
  });
}
