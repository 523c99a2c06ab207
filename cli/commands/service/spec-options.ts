import type { CliCommand } from '../../verbs.ts';

const fileSyntax = 'NAME or source=NAME[,target=…][,uid=…][,gid=…][,mode=0400]';
const networkSyntax = 'NAME or name=NAME[,alias=…][,driver-opt=KEY=VALUE]';

/** Adds the options of every verb that may wait until a service has converged. */
export function addWaitOptions(command: CliCommand): CliCommand {
  return command
    .option('-d, --detach', 'do not wait until the service has converged')
    .option('-q, --quiet', 'wait without showing progress')
    .jsonOption('print the verdict as a line of JSON');
}

/** Adds the options of `service create`, without those about waiting. */
export function addCreateOptions(create: CliCommand): void {
  create
    .option('--name <name>', 'name of the service (default: generated)')
    .choiceOption(
      '--mode <mode>',
      'replicas or one task on each node; the tasks of a job run to completion (default replicated)',
      ['replicated', 'global', 'replicated-job', 'global-job'],
    )
    .option('--replicas <count>', 'tasks to run (default 1)')
    .option(
      '--max-concurrent <count>',
      'tasks of a replicated job that run at a time (default: --replicas)',
    )
    .repeatableOption(
      '-p, --publish <port>',
      '8080:80[/udp] or published=8080,target=80,… (repeatable)',
    )
    .repeatableOption('-l, --label <key=value>', 'label of the service (repeatable)')
    .repeatableOption('--constraint <expression>', 'such as node.labels.disk==ssd (repeatable)')
    .repeatableOption('-e, --env <name=value>', 'environment variable (repeatable)')
    .repeatableOption('--container-label <key=value>', 'label of the containers (repeatable)')
    .repeatableOption(
      '--mount <mount>',
      'type=bind|volume|tmpfs,source=…,target=…[,readonly] (repeatable)',
    )
    .repeatableOption('--secret <secret>', `${fileSyntax} (repeatable)`)
    .repeatableOption(
      '--device <device>',
      '/HOST-PATH[:/CONTAINER-PATH][:rwm] or a CDI name (repeatable)',
    )
    .repeatableOption('--config <config>', `${fileSyntax} (repeatable)`)
    .repeatableOption('--network <network>', `${networkSyntax} (repeatable)`);
  addTemplateOptions(create);
}

/** Adds the options of `service update`, without those about waiting. */
export function addUpdateOptions(update: CliCommand): void {
  update
    .option('--image <image>', 'image of the containers')
    .option('--args <words>', 'arguments for the entry point of the image, as one text')
    .option('--force', 'replace the tasks even if their spec is unchanged')
    .option('--rollback', 'roll back to the previous spec')
    .option('--replicas <count>', 'tasks to run')
    .option('--max-concurrent <count>', 'tasks of a replicated job that run at a time');
  addPairOptions(update, 'env', ['<name=value>', '<name>'], 'environment variable');
  addPairOptions(update, 'label', ['<key=value>', '<key>'], 'label of the service');
  addPairOptions(update, 'container-label', ['<key=value>', '<key>'], 'label of the containers');
  addPairOptions(update, 'constraint', ['<expression>', '<expression>'], 'constraint');
  addPairOptions(update, 'mount', ['<mount>', '<target>'], 'mount');
  addPairOptions(update, 'device', ['<device>', '<host-path>'], 'device of the host');
  addPairOptions(update, 'publish', ['<port>', '<target-port>'], 'published port');
  addReferenceOptions(update, 'secret', fileSyntax);
  addReferenceOptions(update, 'config', fileSyntax);
  addReferenceOptions(update, 'network', networkSyntax);
  addTemplateOptions(update);
  update.option('--no-privileged', 'stop running privileged containers');
}

function addReferenceOptions(update: CliCommand, name: string, syntax: string): void {
  update
    .repeatableOption(`--${name}-add <${name}>`, `add: ${syntax} (repeatable)`)
    .repeatableOption(`--${name}-rm <${name}>`, `remove: ${name} by name or id (repeatable)`);
}

function addPairOptions(
  update: CliCommand,
  name: string,
  [added, removed]: readonly [added: string, removed: string],
  what: string,
): void {
  update
    .repeatableOption(`--${name}-add ${added}`, `add or change: ${what} (repeatable)`)
    .repeatableOption(`--${name}-rm ${removed}`, `remove: ${what} (repeatable)`);
}

/** The options that mean the same whether a service is created or updated. */
function addTemplateOptions(command: CliCommand): void {
  command
    .repeatableOption('--env-file <file>', 'set the environment variables in a file (repeatable)')
    .choiceOption(
      '--endpoint-mode <mode>',
      'resolve the name to a virtual IP or to the tasks (default vip)',
      ['vip', 'dnsrr'],
    );
  addContainerOptions(command);
  addHostOptions(command);
  addHealthOptions(command);
  addPlacementOptions(command);
  addRestartOptions(command);
  addReplacementOptions(command, 'update', ['pause', 'continue', 'rollback']);
  addReplacementOptions(command, 'rollback', ['pause', 'continue']);
}

function addContainerOptions(command: CliCommand): void {
  command
    .option('--entrypoint <command>', 'instead of the entry point of the image')
    .option('-w, --workdir <path>', 'working directory')
    .option('-u, --user <name>', 'user (and group) that the container runs as')
    .option('--hostname <name>', 'host name of the containers')
    .option('-t, --tty', 'allocate a terminal')
    .option('--init', 'run an init process that reaps children')
    .option('--read-only', "mount the container's root file system read-only")
    .option('--stop-grace-period <duration>', 'time to stop before it is killed (default 10s)')
    .option('--stop-signal <signal>', 'signal that stops the container');
}

function addHostOptions(command: CliCommand): void {
  command
    .option('--privileged', "give the containers all capabilities and the host's devices")
    .option('--gpus <gpus>', 'all, a count, or device=ID[,ID…]; empty for none')
    .option('--shm-size <bytes>', 'size of /dev/shm, such as 256m; empty for the default')
    .option('--pid <namespace>', "host to share the host's process ids; empty for its own");
}

function addHealthOptions(command: CliCommand): void {
  command
    .option('--health-cmd <command>', 'command that tells whether the container is healthy')
    .option('--health-interval <duration>', 'time between checks')
    .option('--health-timeout <duration>', 'time that one check may take')
    .option('--health-retries <count>', 'failed checks in a row that make it unhealthy')
    .option('--health-start-period <duration>', 'time in which failed checks do not count')
    .option('--health-start-interval <duration>', 'time between checks in the start period')
    .option('--no-healthcheck', 'ignore the health check of the image');
}

function addPlacementOptions(command: CliCommand): void {
  command
    .option('--replicas-max-per-node <count>', 'tasks on one node (default 0: no limit)')
    .option('--limit-cpu <processors>', 'the most a task may use, such as 0.5')
    .option('--limit-memory <bytes>', 'the most a task may use, such as 64m')
    .option('--reserve-cpu <processors>', 'what a node must have left for a task')
    .option('--reserve-memory <bytes>', 'what a node must have left for a task');
}

function addRestartOptions(command: CliCommand): void {
  command
    .choiceOption('--restart-condition <condition>', 'when to restart (default any)', [
      'none',
      'on-failure',
      'any',
    ])
    .option('--restart-delay <duration>', 'time before a restart (default 5s)')
    .option('--restart-max-attempts <count>', 'restarts before giving up')
    .option('--restart-window <duration>', 'time over which restarts are counted');
}

function addReplacementOptions(
  command: CliCommand,
  name: 'update' | 'rollback',
  actions: readonly string[],
): void {
  command
    .option(`--${name}-parallelism <count>`, `tasks replaced at once in ${name}s, 0 for all`)
    .option(`--${name}-delay <duration>`, `time between tasks in ${name}s (default 0s)`)
    .choiceOption(`--${name}-order <order>`, `which task goes first in ${name}s`, [
      'stop-first',
      'start-first',
    ])
    .choiceOption(`--${name}-failure-action <action>`, `when ${name}s fail`, actions)
    .option(`--${name}-monitor <duration>`, 'time a new task is watched for failure (default 5s)')
    .option(`--${name}-max-failure-ratio <ratio>`, `share of tasks that may fail in ${name}s`);
}

/** Adds the options of `service logs` and `stack logs`. */
export function addLogOptions(command: CliCommand): CliCommand {
  return command
    .option('-f, --follow', 'follow the logs until interrupted')
    .option('--since <time>', 'only lines after this time, such as 2026-11-24T12:00:00Z or 42m')
    .option('-n, --tail <count>', 'number of lines from the end (default all)')
    .option('-t, --timestamps', 'print the time of each line')
    .option('--details', 'print the extra details of the log driver')
    .option('--no-resolve', 'print ids instead of names')
    .option('--no-task-ids', 'print no ids of tasks')
    .option('--no-trunc', 'print ids whole')
    .option('--raw', 'print the raw output, without prefixes')
    .jsonOption('print a line of JSON for each line');
}
