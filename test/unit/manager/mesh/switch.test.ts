import { describe, expect, test } from 'vitest';

import * as cli from '../../../../cli/commands/encryption/encryption.ts';
import { Capability } from '../../../../common/pure/cluster/capabilities.ts';
import { runSteps } from '../../../../common/pure/steps.ts';
import { topologyOf } from '../../../../manager/agents/dispatcher/topology.ts';
import { recoverySet } from '../../../../manager/bootstrap/recovery.ts';
import { updateClusterChange } from '../../../../manager/controlapi/cluster/cluster.ts';
import { requireCanEncrypt } from '../../../../manager/mesh/join.ts';
import {
  isStateBehind,
  stateMark,
} from '../../../../manager/backups/cluster/rules/stored-state.ts';
import { encryptionFindings } from '../../../../manager/reports/problems/encryption.ts';
import { findRisks } from '../../../../manager/reports/risks/risk-list.ts';
import { meshOf } from '../../../../manager/specs/nodes/mesh.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { readClusterSpec } from '../../../../node/httpapi/shapes/cluster.ts';
import { newJoinRequest } from '../../../../proto/gen/managers.ts';
import {
  newBackupRepository,
  newBackupRepositorySpec,
  newBackupState,
  newBackupSuccess,
  newMeshReport,
  NodeState,
} from '../../../../proto/gen/objects.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const { signal } = context;
const noTools = { capabilities: [Capability.overlay], encryptionError: 'wg is not installed' };

/** Three nodes that follow the topology, one each second, and the CLI. The leader changes every second. */
class Rig extends ReleasesRig {
  /** Pairs, such as `n1 n2`. */
  noTunnel = [];
  narrow = [];
  noClear = [];
  silent = [];
  /** The stages that the cluster has had. */
  stages = [0];
  output = '';
  onStage = {};
  #ticks = 0;

  readonly cli = {
    out: (text) => (this.output += text),
    err: (text) => (this.output += text),
    terminal: { isInteractive: () => false },
    clock: { nowMs: () => this.nowMs, sleep: async () => this.tick() },
    api: {
      call: ({ method, path, body }) =>
        method === 'GET'
          ? this.api.encryption.status(context)
          : this.api.encryption.turn(context, body?.Force ? 'forced-off' : path.split('/').at(-1)),
    },
  };

  constructor() {
    super();
    this.node('n3');
    for (const n of [1, 2, 3]) this.nodeDescription(`n${n}`, { dataPathAddress: `203.0.113.${n}` });
    this.run();
  }

  on = () => cli.runEncryptionOn(this.cli, signal);
  off = (flags = {}) => cli.runEncryptionOff(this.cli, { yes: true, ...flags }, signal);
  state = async () => (await this.api.encryption.status(context)).State;
  risk = () => runSteps(findRisks(this.view, 0)).get('clear-traffic')?.cause;
  problems = () =>
    encryptionFindings({ view: this.view, nowMs: this.fixture.wallMs }).map(
      ({ kind, cause }) => `${kind}: ${cause}`,
    );

  kill(id) {
    this.silent.push(id);
    this.nodeState(id, NodeState.nodeDown);
  }

  tick(count = 1) {
    for (let left = count; left > 0; left -= 1) {
      const { stage, forced } = meshOf(this.view);
      if (stage !== this.stages.at(-1)) {
        this.stages.push(stage);
        this.onStage[stage]?.();
      }
      const id = `n${((this.#ticks += 1) % 3) + 1}`;
      if (!this.silent.includes(id)) this.#follow(id);
      const all = this.view.nodes().map(({ status }) => status.description.mesh?.stage ?? 0);
      if (!forced && Math.max(...all) - Math.min(...all) > 1)
        throw new Error(`nodes at the stages ${all.join()} do not reach each other`);
      this.newLeader();
      this.run(1000);
    }
  }

  #follow(id) {
    const { meshStage: stage, meshRound: round, peers } = topologyOf(this.view);
    const tested = this.view.node(id).status.description.mesh?.round === round;
    const others = tested ? peers.map(({ nodeId }) => nodeId).filter((one) => one !== id) : [];
    const isIn = (pairs, peer) => pairs.some((pair) => pair.includes(id) && pair.includes(peer));
    const report = newMeshReport({
      stage,
      round,
      tested,
      provenPeers: others.filter((peer) => !isIn([...this.noTunnel, ...this.narrow], peer)),
      narrowPeers: others.filter((peer) => isIn(this.narrow, peer)),
      clearPeers: others.filter((peer) => !isIn(this.noClear, peer)),
    });
    this.nodeDescription(id, { mesh: stage === 0 ? undefined : report });
  }
}

async function encrypted() {
  const rig = new Rig();
  await rig.on();
  rig.stages = [3];
  return rig;
}

describe('encryption on', () => {
  test('walks every stage, ends the risk, and changes nothing when repeated', async () => {
    const rig = new Rig();
    expect(rig.risk()).toContain('n1 (203.0.113.1)');
    await rig.on();
    expect(rig.output.split('\n')).toEqual([
      'testing the tunnels',
      'moving traffic into the tunnels',
      'closing the clear paths',
      'Traffic between nodes is encrypted (WireGuard, 4790/udp).',
      '',
    ]);
    expect([rig.stages, rig.risk(), rig.problems()]).toEqual([[0, 1, 2, 3], undefined, []]);
    const { revision } = rig.view;
    await rig.on();
    expect(rig.view.revision).toBe(revision);
  });

  test.each([
    ['cannot use WireGuard (wg is not installed)', (rig) => rig.nodeDescription('n2', noTools)],
    ['is down', (rig) => rig.kill('n2')],
  ])('is refused if a node %s', async (cause, spoil) => {
    const rig = new Rig();
    spoil(rig);
    await expect(rig.on()).rejects.toThrow(`node n2 ${cause}`);
    expect(rig.view.cluster().lifecycle.mesh).toBeUndefined();
  });

  test.each([
    ['(4790/udp) does not pass between n1 and n3', (rig) => rig.noTunnel.push('n1 n3')],
    ['loses packets of full size between n1 and n3', (rig) => rig.narrow.push('n1 n3')],
    ['does not pass between n1 and n2', (rig) => (rig.noClear = rig.noTunnel = ['n1 n2 n3'])],
    ['node n3 has not confirmed', (rig) => rig.silent.push('n3')],
    ['node n3 is down', (rig) => rig.kill('n3')],
  ])('goes back and says: %s', async (cause, spoil) => {
    const rig = new Rig();
    rig.onStage[1] = () => spoil(rig);
    await expect(rig.on()).rejects.toThrow(cause);
    expect([rig.stages, await rig.state()]).toEqual([[0, 1, 0], 'off']);
    expect(rig.problems()).toEqual([expect.stringContaining(cause)]);
    await rig.off({ yes: false });
    expect(rig.problems()).toEqual([]);
  });

  test('ignores the proofs of an earlier round, and ends the test by its own timer', async () => {
    const rig = new Rig();
    const provenPeers = ['n1', 'n2', 'n3'];
    for (const id of provenPeers)
      rig.nodeDescription(id, { mesh: newMeshReport({ stage: 1, provenPeers, tested: true }) });
    await rig.api.encryption.turn(context, 'on');
    rig.run(59_000);
    expect(meshOf(rig.view).stage).toBe(1);
    rig.run(2000);
    expect(meshOf(rig.view)).toMatchObject({ stage: 0, wanted: false });
  });

  test("makes the cluster's backup due", async () => {
    const rig = new Rig();
    const state = { ...stateMark(rig.view), revision: rig.view.revision + 1 };
    const value = newBackupRepository({
      id: 'default',
      spec: newBackupRepositorySpec({ clusterSchedule: '@daily' }),
      backups: newBackupState({ success: newBackupSuccess({ state }) }),
    });
    rig.fixture.change({ ops: [createOp({ kind: 'backupRepository', value })] });
    expect(isStateBehind(rig.view)).toBe(false);
    await rig.on();
    expect(isStateBehind(rig.view)).toBe(true);
  });

  test('passes two workers behind NAT, and names them', async () => {
    const rig = new Rig();
    Object.assign(rig, { noClear: ['n1 n2', 'n1 n3', 'n2 n3'], noTunnel: ['n2 n3'] });
    await rig.on();
    expect(rig.output).toContain('No traffic passes between n2 and n3,');
  });

  test('waits for a node that dies after the test, until it is removed', async () => {
    const rig = new Rig();
    rig.onStage[2] = () => rig.kill('n3');
    await expect(rig.on()).rejects.toThrow(/the switch waits.*node n3 is down/);
    rig.tick(100);
    expect([rig.stages, await rig.state()]).toEqual([[0, 1, 2], 'turning-on']);
    expect(rig.problems()).toEqual([expect.stringMatching(/^encryption-stuck.*n3 is down/)]);
    await rig.api.removeNode(context, 'n3', false);
    rig.tick(6);
    expect(await rig.state()).toBe('on');
  });
});

describe('encryption off', () => {
  test('needs confirmation, and walks back', async () => {
    const rig = await encrypted();
    await expect(rig.off({ yes: false })).rejects.toThrow('confirm with --yes');
    await rig.off();
    expect([rig.stages, await rig.state()]).toEqual([[3, 2, 1, 0], 'off']);
  });

  test('cuts off no node without --force', async () => {
    const rig = await encrypted();
    rig.noClear = ['n1 n3'];
    await expect(rig.off()).rejects.toThrow(/stays on.*4789.udp. does not pass between n1 and n3/);
    expect([rig.stages, await rig.state()]).toEqual([[3, 2, 3], 'on']);
    expect(rig.problems()).toEqual([]);
    rig.kill('n2');
    await expect(rig.off()).rejects.toThrow(/n2 is down.*--force/);
    await rig.off({ force: true });
    expect(await rig.state()).toBe('off');
  });

  test('a switch can be reversed at any moment', async () => {
    const rig = new Rig();
    for (let ticks = 0; ticks < 14; ticks += 1)
      for (const [first, second] of [
        ['on', 'off'],
        ['off', 'on'],
      ]) {
        await rig[second]();
        await rig.api.encryption.turn(context, first);
        rig.tick(ticks);
        await rig[second]();
        expect(await rig.state()).toBe(second);
      }
  });
});

describe('an encrypted cluster', () => {
  test('stays so through a swarm update and a forced recovery', async () => {
    const rig = await encrypted();
    const cluster = rig.view.cluster();
    const { ops } = recoverySet(rig.view, { nodeId: 'n1', raftId: 1, recoversAs: 9 }, 'set');
    rig.fixture.change({ ops: ops.slice(0, 1) });
    rig.fixture.change(updateClusterChange(cluster, cluster.specVersion, readClusterSpec()));
    expect(await rig.state()).toBe('on');
  });

  test('admits only nodes that can encrypt', async () => {
    const { view } = await encrypted();
    const join = (fields) => () => requireCanEncrypt(view, newJoinRequest(fields));
    expect(join({ encryptionError: 'no wg' })).toThrow('cannot use WireGuard (no wg)');
    expect(join({ canEncrypt: true })).not.toThrow();
  });

  test('names a node that cannot, and gives it no task', async () => {
    const rig = await encrypted();
    rig.nodeDescription('n2', noTools);
    await rig.deploy({ web: { deploy: { replicas: 6 } } });
    const nodes = new Set(Array.from(rig.view.tasks(), ({ nodeId }) => nodeId));
    expect([nodes, await rig.state()]).toEqual([new Set(['n1', 'n3']), 'degraded']);
    expect(rig.problems()).toEqual([expect.stringMatching(/^node-not-encrypting: node n2/)]);
    await expect(rig.on()).rejects.toThrow('node n2');
  });

  test("reports a node's error", async () => {
    const rig = await encrypted();
    const { mesh } = rig.view.node('n2').status.description;
    rig.nodeDescription('n2', { mesh: { ...mesh, error: 'port in use' } });
    expect(rig.problems()).toEqual([expect.stringContaining('its tunnels (port in use)')]);
  });
});

test('clear traffic between private addresses is no risk', () => {
  const rig = new Rig();
  for (const n of [1, 2, 3]) rig.nodeDescription(`n${n}`, { dataPathAddress: `100.64.0.${n}` });
  expect(rig.risk()).toBeUndefined();
});
