// A stack with PostgreSQL and a migration of ten commits, and the gates that hold a migration, a move or a backup half-way.
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { expect, onTestFinished, vi } from 'vitest';

import { loadPostgresImage, postgresData } from '../../integration/lib/postgres-image.ts';
import { testImage } from '../../integration/lib/test-image.ts';
import { patience, type Cluster, type Container } from '../lib/project-cluster.ts';
import type { Typed } from '../lib/typed.ts';

/** Waits after its sixth commit until /tmp/open exists. It notes a stop signal in /tmp/stopping, and continues. */
const migrate = `#!/bin/sh
steps() {
  for n in $(seq 10); do
    [ $n != 7 ] || until [ -e /tmp/open ]; do sleep 0.2; done
    [ $n$1 != 9failing ] || echo 'alter table missing add note text;'
    echo "insert into steps values ($n) on conflict do nothing;"
  done
}
trap 'touch /tmp/stopping; wait $!; exit' TERM
case $1 in
first) psql -qc 'create table steps (n int primary key); insert into inserted select generate_series(1, 1000)' ;;
reconnecting) steps | while read -r step; do until psql -qc "$step"; do sleep 1; done; done ;;
*) steps $1 | psql -q -v ON_ERROR_STOP=1 ;;
esac &
wait $!`;

const image = '${REGISTRY}/postgres:migrating';
const project = {
  services: {
    db: {
      image,
      restart: 'always',
      stop_signal: 'SIGINT',
      environment: { VERSION: '${DB_VERSION:-1}' },
      volumes: [`data:${postgresData}`],
      healthcheck: { test: 'pg_isready', interval: '1s', start_period: '90s' },
      'x-shoal': { backup: { mode: 'stop' } },
    },
    migrate: {
      image,
      command: ['/migrate', '${MIGRATION}'],
      environment: { PGHOST: 'db' },
      stop_grace_period: '${GRACE:-1s}',
      depends_on: { db: { condition: 'service_healthy' } },
    },
    web: {
      image: `\${REGISTRY}/${testImage}`,
      restart: 'always',
      environment: { MIGRATION: '${MIGRATION}' },
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
    },
    report: {
      image,
      profiles: ['report'],
      command: ['psql', '-XAtF', ' ', '-c', "select '${MIGRATION}', count(*) from steps"],
      environment: { PGHOST: 'db' },
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
      'x-shoal': { cron: { schedule: '0 0 29 2 *' } },
    },
  },
  volumes: { data: {} },
};

/** Replaces the program `$1` in one host's mount namespace. A call with the argument `$2` waits until the folder `$3` has the file `open`. */
const wrap = `program=$(command -v "$1"); cd "$3"
  touch "$1"; mount --bind "$program" "$1"
  cat >wrapper <<END
#!/bin/sh
case " \\$* " in *' $2 '*) touch $3/reached; until [ -e $3/open ]; do sleep 0.2; done ;; esac
exec $3/$1 "\\$@"
END
  chmod +x wrapper; mount --bind wrapper "$program"`;
const unwrap = 'touch "$3/open"; umount --lazy "$(command -v "$1")"';

/** A command that runs beside the test. Its whole output goes to the log. */
export class Command {
  hasEnded = false;
  readonly #typed: Typed;
  readonly #code: Promise<number | string>;

  constructor(line: string, typed: Typed) {
    this.#typed = typed;
    this.#code = typed.exit().then((code) => {
      this.hasEnded = true;
      console.log(`$ ${line}\n${this.text}[exit code ${code}]`);
      return code;
    });
    onTestFinished(() => typed[Symbol.asyncDispose]());
  }

  /** All that the command has printed so far. */
  get text(): string {
    return Buffer.from(this.#typed.stdout, 'latin1').toString();
  }

  /** Expects the command to exit with `code`. @returns all that it printed */
  async exits(code: number): Promise<string> {
    await until(() => this.hasEnded);
    expect(await this.#code).toBe(code);
    return this.text;
  }
}

export const until = (condition: () => unknown) =>
  vi.waitUntil(condition, { ...patience, interval: 300 });

/** The stack `billing`. Its release 1 has created 1,000 rows and the empty table `steps`. */
export class Billing {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async prepare(): Promise<void> {
    await this.#cluster.pushImages({
      'postgres:migrating': (socket, name) =>
        loadPostgresImage(socket, name, [], { '/migrate': migrate }),
    });
    await mkdir(this.#cluster.path('billing'));
    await writeFile(this.#cluster.path('billing/compose.yaml'), JSON.stringify(project));
    await this.#cluster.must(
      'shoal volume repository show || { mkdir kept; shoal volume repository set "$PWD/kept"; }',
    );
  }

  async create(): Promise<void> {
    await this.#cluster.must('MIGRATION=first shoal deploy --yes --no-restore', 'billing');
  }

  async remove(): Promise<void> {
    await this.openGate();
    for (const { name } of this.#cluster.bed.hosts)
      await this.#cluster.must(`shoal node update --availability active ${name}`);
    // After a failed step, an operation may still use the volume.
    await vi.waitFor(() => this.#cluster.must('shoal stack rm billing --volumes --yes'), patience);
  }

  start(line: string): Command {
    return new Command(line, this.#cluster.start(`exec 2>&1; ${line}`, 'billing'));
  }

  run(line: string, code = 0): Promise<string> {
    return this.start(line).exits(code);
  }

  /** Starts a command that runs the migration, and waits until the migration is at its gate. */
  async startMigration(line: string): Promise<Command> {
    const command = this.start(line);
    await this.untilAtGate();
    return command;
  }

  async untilAtGate(): Promise<void> {
    await until(async () => (await this.steps()).length === 6);
  }

  async openGate(): Promise<void> {
    for (const { host, id } of await this.#cluster.containers('billing_migrate'))
      await host.dockerOfEngine('exec', id, 'touch', '/tmp/open');
  }

  /** Starts a command, and holds it where the volume's home runs `program` with `argument`. */
  async startHeld(line: string, program: string, argument: string) {
    const { engine } = (await this.database()).host;
    const folder = await mkdtemp(this.#cluster.path('gate-'));
    const onHome = (script: string) =>
      engine.exec('sh', ['-ec', script, 'gate', program, argument, folder]);
    await onHome(wrap);
    onTestFinished(async () => {
      await onHome(unwrap);
    });
    const command = this.start(line);
    await until(() => existsSync(`${folder}/reached`));
    return { command, open: () => writeFile(`${folder}/open`, '') };
  }

  database(): Promise<Container> {
    return this.#cluster.container('billing_db');
  }

  /** The names of the database's node and of another one. */
  async nodes(): Promise<{ home: string; other: string }> {
    const { host } = await this.database();
    return { home: host.name, other: this.#cluster.bed.hosts.find((one) => one !== host).name };
  }

  /** The migration's commits that the database has. Also expects the rows of release 1. */
  async steps(): Promise<number[]> {
    const query = `psql -XAt -c 'select count(*) from inserted' -c 'table steps order by n'`;
    const text = await vi.waitFor(() => this.#cluster.exec('billing_db', query), patience);
    const [rows, ...steps] = text.split('\n').map(Number);
    expect(rows).toBe(1000);
    return steps;
  }

  /** Release 2, as the API describes it. */
  async release() {
    const { text } = await this.#cluster.bed.host(1).api('GET', '/shoal/stacks/billing/releases/2');
    return JSON.parse(text);
  }

  /** The causes and remedies of the problems that name the stack. */
  async problems(): Promise<string> {
    return (await this.#cluster.problems())
      .map(({ Cause, Remedy }) => `${Cause}: ${Remedy}`)
      .filter((text) => text.includes('billing'))
      .join('\n');
  }
}
