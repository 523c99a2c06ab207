/** Simulates the upgrade of a PostgreSQL, during each phase of which the leader, the node's daemon or the node may die. */
import { expect, test } from 'vitest';

import { activeRelease } from '../../manager/stacks/rules/stack.ts';
import { ReturnPhase, Table } from '../../proto/gen/objects.ts';
import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import { majorOfFiles, versionWrite } from './volumes/postgres.ts';
import type { World } from './world.ts';

/** The row that the old version writes just before its stop. */
const lastRow = 7;

const victims = {
  leader: async (world: World) => await reboot(world, world.leader),
  node: reboot,
  daemon: async (world: World, node) => {
    world.kill(node);
    await world.sleep(3000);
    world.ensureUp(node);
  },
};

async function reboot(world: World, node) {
  world.losePower(node);
  await world.sleep(40_000);
  await world.restorePower(node);
}

/** Returns the version that runs in the end. No server may ever start on the files of the other. */
async function upgrade(world: World, victim, phase: ReturnPhase, DEFECT = '') {
  const api = new SimApi(world);
  const deploy = (flags: string[], environment: object) => {
    const db = {
      image: 'store:1',
      restart: 'always',
      pull_policy: 'always',
      volumes: ['data:/data'],
      environment: { STOP_SECONDS: '3', PGDATA: '/data', ...environment },
      deploy: { placement: { constraints: ['node.role==worker'] } },
    };
    const file = JSON.stringify({ services: { db }, volumes: { data: {} } });
    return runShoal(world, api, ['deploy', 'shop', ...flags], { file, answer: () => true });
  };
  const stack = () => world.leader?.daemon?.manager?.view.row(Table.stacks, 'shop');
  const until = async (holds: () => unknown, stepMs = 2) => {
    for (let left = 300_000; left > 0 && !holds(); left -= stepMs) await world.sleep(stepMs);
    const { failure, returns } = stack()?.releases.history.at(-1) ?? {};
    expect(holds(), `the release has ${JSON.stringify({ failure, returns })}`).toBeTruthy();
  };
  const untilPhase = (wanted) => until(() => activeRelease(stack())?.returns[0]?.phase === wanted);
  const versions = new Map();
  const publish = (version: number) => {
    world.registry.publish('store:1', undefined, `PostgreSQL ${version} on Debian 13`);
    versions.set(`store:1@${world.registry.find('store:1').digest}`, version);
  };
  const versionOf = ({ container }) => versions.get(container.body.Image);
  const ofFiles = (one) => majorOfFiles(one.node.volumes.writesOf(one.volume)) ?? 15;
  const wrongStarts = [];
  world.programs.started = (one) => {
    const isBeside = one.node.engine
      .containers()
      .some(({ body, status }) => body.Labels?.['shoal.offline'] && status === 'running');
    if (isBeside || versionOf(one) !== ofFiles(one)) wrongStarts.push(versionOf(one));
  };

  await world.sleep(10_000);
  publish(15);
  expect(await deploy([], {})).toMatchObject({ code: 0 });
  const [{ node, volume }] = world.programs.running;
  publish(17);
  await deploy(['--detach'], { DEFECT });
  await untilPhase(ReturnPhase.returnUpgradeWanted);
  node.volumes.append(volume, versionWrite(15));
  node.volumes.append(volume, lastRow);
  await untilPhase(phase);
  if (phase === ReturnPhase.returnUpgrading) await world.sleep(10_000);
  await victims[victim](world, node);
  await until(() => stack() && !activeRelease(stack()), 500);
  await world.sleep(20_000);
  const running = world.programs.running.map(versionOf);
  expect(node.volumes.writesOf(volume)).toContain(lastRow);
  // Either way, a deploy without the defect ends on the new version.
  expect(await deploy([], {})).toMatchObject({ code: 0 });
  expect([world.programs.running.map(versionOf), wrongStarts]).toEqual([[17], []]);
  return running;
}

const cases = [
  // The load fails if its node has been given up by then.
  ['stop', ReturnPhase.returnUpgradeWanted, '', [15, 17]],
  ['load', ReturnPhase.returnUpgrading, '', [15]],
  ['swap', ReturnPhase.returnSwapping, '', [17]],
  ['failing start', ReturnPhase.returnReady, 'crashes', [15]],
  ['way back', ReturnPhase.returnRestoring, 'crashes', [15]],
] as const;

for (const [row, [name, phase, defect, versions]] of cases.entries())
  for (const [column, victim] of Object.keys(victims).entries()) {
    const tags = (row + 1) % 3 === column ? [] : ['long'];
    test(
      `the ${victim} dies during the ${name}, and ${versions.join(' or ')} runs`,
      { tags },
      async () => {
        const seed = row * 3 + column + 1;
        // A slow link would end the node's session, and so fail the load before its fault.
        const cluster = { managers: 3, workers: 1, composeSteps: 1, linkMs: 1 };
        const options = { ...calmOptions(seed), ...cluster };
        const script = async (world: World) => {
          expect(await upgrade(world, victim, phase, defect)).toBeOneOf(
            versions.map((one) => [one]),
          );
        };
        expect((await runSeed({ seed, options, script })).violation).toBeUndefined();
      },
    );
  }
