import { setTimeout as sleep } from 'node:timers/promises';

import { override, type NamedDifference, type Project, type Step } from './project.ts';
import type { Facts, Side } from './side.ts';

const settleMs = 30_000;
/** Longer than either side waits before a restart, so that a container that is still down then stays down. */
const restartMs = 3000;

/** Takes a project through all steps on both sides. @returns each way in which Shoal differs without saying so */
export async function compare(project: Project, compose: Side, shoal: Side): Promise<string[]> {
  const faults = new Map<string, Step[]>();
  const unseen = new Set(project.shows);
  let plans = '';
  await Promise.all([compose.write(), shoal.write()]);
  for (const [step, act] of stepsOf(project)) {
    const note = (fault: string) => faults.set(fault, [...(faults.get(fault) ?? []), step]);
    const results = await Promise.allSettled([act(compose), act(shoal)]);
    const failed = results.find((result) => result.status === 'rejected');
    if (failed !== undefined) {
      note(`${failed === results[0] ? 'Compose' : 'Shoal'} failed: ${String(failed.reason)}`);
      break;
    }
    if (results[1].status === 'fulfilled') plans += planOf(results[1].value);
    const named = (project.differences ?? []).filter(
      ({ after }) => after?.includes(step) ?? !['stop', 'down'].includes(step),
    );
    for (const { plan } of named) if (!plans.includes(plan)) note(`no plan says "${plan}"`);
    if (
      ['stop', 'down'].includes(step) &&
      [...(await shoal.observe()).values()].includes('running')
    )
      note('the command ended before the containers');
    const settled = await settle(compose, shoal, named);
    for (const fault of settled.faults) note(fault);
    for (const [name, value] of settled.wanted) unseen.delete(`${name}=${value}`);
  }
  await Promise.allSettled([compose.close(), shoal.close()]);
  return [
    ...[...faults].map(([fault, steps]) => `after ${steps.join(', ')}: ${fault}`),
    ...[...unseen].map((fact) => `Compose never showed ${fact}`),
  ];
}

function stepsOf(project: Project): (readonly [Step, (side: Side) => Promise<string>])[] {
  const [first = ''] = Object.keys(project.services);
  const { edit = override({ [first]: { environment: { EDITED: 'yes' } } }), stops } = project;
  const hasData = Object.values(project.services).some((keys) => 'volumes' in keys);
  const verbs: Step[] = stops ? ['stop', 'start', 'down'] : ['down'];
  return [
    ['up', (side) => side.up()],
    ['crash', (side) => side.crash(first).then(() => sleep(restartMs, ''))],
    ['edit', (side) => side.up(edit)],
    ...verbs.map((verb) => [verb, (side: Side) => side.verb(verb)] as const),
    // Only data outlives `down`.
    ...(hasData ? [['up again', (side: Side) => side.up()] as const] : []),
  ];
}

/** The plan's lines in the output of `up`, without progress and verdict. */
function planOf(output: string): string {
  return (output.match(/^[-+~=! ] .*\n/gm) ?? []).join('');
}

/** Polls until exactly the named differences are left, or `settleMs` has passed. */
async function settle(
  compose: Side,
  shoal: Side,
  named: readonly NamedDifference[],
): Promise<{ wanted: Facts; faults: string[] }> {
  const deadlineMs = Date.now() + settleMs;
  for (let pauseMs = 500; ; pauseMs *= 1.5) {
    const [wanted, got] = await Promise.all([compose.observe(), shoal.observe()]);
    const differing = differingFacts(wanted, got);
    const faults = [
      ...differing
        .filter((name) => !named.some(({ facts }) => facts.test(name)))
        .map((name) => `${name} is [${got.get(name)}], but [${wanted.get(name)}] under Compose`),
      ...named
        .filter(({ facts }) => !differing.some((name) => facts.test(name)))
        .map(({ facts }) => `${String(facts)} is listed, but does not differ`),
    ];
    if (faults.length === 0 || Date.now() > deadlineMs) return { wanted, faults };
    await sleep(pauseMs);
  }
}

/** If a service's state differs, that stands for all of its facts. */
function differingFacts(wanted: Facts, got: Facts): string[] {
  const differs = (name: string) => wanted.get(name) !== got.get(name);
  return [...new Set([...wanted.keys(), ...got.keys()])].filter((name) => {
    const state = name.replace(/ .*/s, ' state');
    return differs(name) && (name === state || !differs(state));
  });
}
