// A second command arrives while a first one works on a stack's data.
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, beforeEach, expect, test } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { Billing, until, type Command } from './overlap-stack.ts';

/** Long enough for a command that does not wait to stop the database, or to give its verdict. */
const quietMs = 4000;
const deploy = (migration: string) => `MIGRATION=${migration} shoal deploy --yes --verbose`;
const stepsTo = (last: number) => Array.from({ length: last }, (_, index) => index + 1);
const undo = 'shoal stack rollback billing --data --before 2';
const awaitsRelease = 'waiting for release 2 of stack billing';

export function overlapSteps(cluster: Cluster): void {
  const billing = new Billing(cluster);

  beforeAll(() => billing.prepare());
  beforeEach(async () => {
    await billing.create();
    return () => billing.remove();
  });

  waitingDeploySteps(billing);
  oneOffStep(cluster, billing);
  waitingJobStep(billing);
  waitingMoveSteps(billing);
  restoreStep(billing);
  interruptSteps(cluster, billing);
}

/** Expects that the command says `text`, and that the database's container then stays as it is. */
async function expectWaiting(billing: Billing, command: Command, text: string): Promise<void> {
  const { id } = await billing.database();
  await until(() => command.text.includes(text) || command.hasEnded);
  await sleep(quietMs);
  expect(command.text).toContain(text);
  expect(command.hasEnded).toBe(false);
  expect((await billing.database()).id).toBe(id);
}

async function expectNoProblem(billing: Billing): Promise<void> {
  await expect.poll(() => billing.problems(), patience).toBe('');
}

function waitingDeploySteps(billing: Billing): void {
  const begin = {
    backup: () => billing.startHeld('shoal volume backup billing_data', 'restic', 'backup'),
    move: (node) =>
      billing.startHeld(`shoal volume move billing_data ${node}`, 'rsync', '--version'),
  };

  test.for(['backup', 'move'])('a deploy waits for a %s, and has its checkpoint', async (kind) => {
    const { home, other } = await billing.nodes();
    const first = await begin[kind](other);
    const second = billing.start(deploy('good'));
    await expectWaiting(billing, second, `waiting for the ${kind} of volume billing_data`);
    expect(await billing.steps()).toEqual([]);

    await first.open();
    await first.command.exits(0);
    await billing.untilAtGate();
    await billing.openGate();
    const text = await second.exits(0);
    expect(text).toContain('checkpoint of billing_data taken');
    expect(text).not.toMatch(/no checkpoint|without a checkpoint/);
    expect(await billing.steps()).toEqual(stepsTo(10));
    expect((await billing.release()).Checkpoint).toMatchObject({
      State: 'kept',
      Volumes: [{ Node: kind === 'move' ? other : home }],
    });
    await expectNoProblem(billing);

    await billing.run(`${undo} --accept data/2`);
    expect(await billing.steps()).toEqual([]);
  });
}

function oneOffStep(cluster: Cluster, billing: Billing): void {
  test('a deploy waits for the migration of compose run, or names job stop', async () => {
    const name = 'billing_by-hand';
    const first = await billing.startMigration(
      `MIGRATION=good shoal compose run --rm -T --no-deps --name ${name} migrate`,
    );
    const restart = `DB_VERSION=2 ${deploy('first')}`;
    const refusal = await billing.run(`${restart} --timeout 15s`, 3);
    expect(refusal).toMatch(new RegExp(`nothing was changed.*"shoal job stop ${name}"`));
    const second = billing.start(restart);
    await expectWaiting(billing, second, `waiting for one-off ${name}`);

    await cluster.exec(name, 'touch /tmp/open');
    await first.exits(0);
    await second.exits(0);
    expect(await billing.steps()).toEqual(stepsTo(10));
  });
}

function waitingJobStep(billing: Billing): void {
  test('job run waits for the migration of a release, and then has the new version', async () => {
    await billing.run(`COMPOSE_PROFILES=report ${deploy('first')}`);
    const first = await billing.startMigration(`COMPOSE_PROFILES=report ${deploy('good')}`);
    const second = billing.start('shoal job run billing_report');
    await expectWaiting(billing, second, 'waiting for release 3 of stack billing');

    await billing.openGate();
    await first.exits(0);
    await second.exits(0);
    expect(await billing.run('shoal service logs --raw billing_report')).toBe('good 10\n');
  });
}

function waitingMoveSteps(billing: Billing): void {
  /** Lets a move or a drain arrive during a migration, and returns its output once the database has left its node. */
  async function overlap(kind: string, migration: string, code: number) {
    const { home, other } = await billing.nodes();
    const first = await billing.startMigration(deploy(migration));
    const second = billing.start(
      kind === 'move'
        ? `shoal volume move billing_data ${other}`
        : `shoal node drain --wait ${home}`,
    );
    await expectWaiting(billing, second, awaitsRelease);

    await billing.openGate();
    expect(await first.exits(code)).toContain('checkpoint of billing_data taken');
    const text = await second.exits(0);
    expect((await billing.nodes()).home).not.toBe(home);
    return { home, text };
  }

  test.for(['move', 'drain'])('a %s waits for the verdict', async (kind) => {
    const { text } = await overlap(kind, 'good', 0);
    expect(text).not.toContain(undo);
    expect(await billing.steps()).toEqual(stepsTo(10));
    await expectNoProblem(billing);
  });

  test.for(['move', 'drain'])(
    'after a failed migration, a %s says how to undo it',
    async (kind) => {
      const { home, text } = await overlap(kind, 'failing', 3);
      expect(await billing.steps()).toEqual(stepsTo(8));
      const back = [
        ...(kind === 'drain' ? [`shoal node update --availability active ${home}`] : []),
        `shoal volume move billing_data ${home}`,
      ];
      const advised = (said: string) =>
        said.match(/(?<=")shoal (?:node update|volume move|stack rollback) [^"]+/g);
      expect(advised(text)).toEqual([...back, undo]);
      await billing.run('shoal status');
      expect(advised(await billing.problems())).toEqual([...back, undo]);
      expect(advised(await billing.run(`${undo} --yes`, 1))).toEqual(back);

      for (const line of [...back, `${undo} --yes`]) await billing.run(line);
      expect(await billing.steps()).toEqual([]);
    },
  );
}

function restoreStep(billing: Billing): void {
  test('a restore waits for a migration that reconnects, and says that it undid it', async () => {
    await billing.run('shoal volume backup billing_data');
    const first = await billing.startMigration(deploy('reconnecting'));
    const second = billing.start('shoal volume restore billing_data --yes');
    await expectWaiting(billing, second, awaitsRelease);

    await billing.openGate();
    expect(await first.exits(0)).toContain('checkpoint of billing_data taken');
    expect(await second.exits(0)).toContain('undid the last run of job billing_migrate');
    expect(await billing.steps()).toEqual([]);
    const remedy = 'shoal job run billing_migrate';
    await expect.poll(() => billing.problems(), patience).toContain(remedy);
    await billing.run('shoal status');

    const repeated = await billing.startMigration(remedy);
    await billing.openGate();
    await repeated.exits(0);
    expect(await billing.steps()).toEqual(stepsTo(10));
    await expectNoProblem(billing);
  });
}

function interruptSteps(cluster: Cluster, billing: Billing): void {
  test('compose down fails the release, which keeps its cause and its checkpoint', async () => {
    const first = await billing.startMigration(deploy('good'));
    expect((await billing.run('shoal compose down')).match(/interrupts .*/g)).toEqual([
      'interrupts release 2 of stack billing and job billing_migrate',
    ]);
    const text = await first.exits(1);
    expect(text).toMatch(/release 2 of billing failed: .*"compose down"/);
    expect(text).toContain(undo);
    expect(await billing.run('shoal stack history billing')).toMatch(
      /^2 +failed .*MiB .*"compose down"/m,
    );
    expect(await billing.run(`${deploy('good')} --plan`)).toContain(
      'runs on the data that the failed release 2 has left',
    );

    await billing.run(`${undo} --yes`);
    expect(await billing.steps()).toEqual([]);
    await expectNoProblem(billing);
  });

  test('the verdict of a rollback comes once the migration has exited', async () => {
    const first = await billing.startMigration(`GRACE=5m ${deploy('good')}`);
    const second = billing.start('shoal stack rollback billing');
    await cluster.exec('billing_migrate', 'until [ -e /tmp/stopping ]; do sleep 0.2; done');
    await expectWaiting(billing, second, 'waiting for job billing_migrate to exit');
    expect(second.text).toContain('interrupts job billing_migrate');
    expect(await billing.release()).toMatchObject({ State: 'rolling-back' });

    await billing.openGate();
    const verdict = 'release 2 of billing was rolled back';
    expect(await second.exits(0)).toContain(verdict);
    expect(await cluster.containers('billing_migrate')).toEqual([]);
    expect(await first.exits(3)).toContain(verdict);
    expect(await billing.steps()).toEqual(stepsTo(10));
    expect(await billing.problems()).toContain(undo);

    await billing.run(`${undo} --yes`);
    expect(await billing.steps()).toEqual([]);
  });
}
