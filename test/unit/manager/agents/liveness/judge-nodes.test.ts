// Shows when nodes count as down: scripts that drive the liveness table, and properties of the verdict.
import { readdirSync, readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';

import { judgeNodes } from '../../../../../manager/agents/liveness/judge-nodes.ts';
import { LivenessTable } from '../../../../../manager/agents/observed/liveness.ts';
import { expectGolden } from '../../../../lib/golden.ts';

const folder = new URL('../../../../testdata/liveness/', import.meta.url);
const checkMs = 500;

/**
 * The commands of a script. Names that start with `m` are managers.
 * Live nodes send heartbeats as an agent does.
 */
class Cluster {
  table = new LivenessTable();
  nowMs = 0;
  periodMs = 5000;
  live = new Map();

  /** `nodes NAME... [period=SECONDS]` starts over at time 0. */
  nodes(...words) {
    const period = words.find((word) => word.startsWith('period='));
    Object.assign(this, new Cluster(), period && { periodMs: Number(period.slice(7)) * 1000 });
    this.start(...words.filter((word) => word !== period));
  }

  start(...names) {
    for (const name of names) this.#beat(name);
  }

  /** Script command: the named nodes stop sending heartbeats. */
  stop(...names) {
    for (const name of names) this.live.delete(name);
  }

  /**
   * Script command `report WITNESS,... +ANSWERING -SILENT ...`: the witnesses report which peers
   * answer their probes.
   */
  report(witnesses, ...peers) {
    const marked = (sign) => peers.filter((peer) => peer[0] === sign).map((peer) => peer.slice(1));
    for (const name of witnesses.split(',')) {
      this.#beat(name);
      this.table.report(name, this.nowMs, { answering: marked('+'), silent: marked('-') });
    }
  }

  /** Script command: a new leader takes over. */
  elect(...names) {
    for (const name of names) this.table.grant(name, this.nowMs, this.periodMs);
  }

  /** Script command: the leader freezes for `seconds`. */
  stall(seconds) {
    this.nowMs += seconds * 1000;
    this.table.forgive(seconds * 1000);
  }

  wait(seconds) {
    const traitsOf = (name) => ({
      isManager: name.startsWith('m'),
    });
    const lines = [];
    for (let leftMs = seconds * 1000; leftMs > 0; leftMs -= checkMs) {
      this.nowMs += checkMs;
      for (const [name, atMs] of this.live) {
        const periodMs = this.table.isSuspected(name) ? 1000 : this.periodMs;
        if (this.nowMs - atMs >= periodMs) this.#beat(name);
      }
      for (const { nodeId, rule } of this.table.takeExpired(this.nowMs, traitsOf))
        lines.push(`${this.nowMs / 1000} s: ${nodeId} is down (${rule})`);
    }
    return lines;
  }

  #beat(name) {
    const { nowMs, periodMs } = this;
    this.live.set(name, nowMs);
    this.table.seen(name, nowMs, { ageMs: 0, periodMs, canBeAsked: true, isLeaving: false });
  }
}

test.each(readdirSync(folder))('script %s', async (file) => {
  const cluster = new Cluster();
  const paragraphs = readFileSync(new URL(file, folder), 'utf8').trimEnd().split(/\n\n+/);
  const rendered = paragraphs.map((paragraph) => {
    const [head] = paragraph.split('\n----');
    const commands = head.split('\n').filter((line) => !line.startsWith('#'));
    const output = commands.flatMap((line) => {
      const [command, ...words] = line.split(' ');
      return cluster[command](...words) ?? [];
    });
    return [head, '----', ...(output.length === 0 ? ['no node is down'] : output)].join('\n');
  });
  await expectGolden(`${rendered.join('\n\n')}\n`, `liveness/${file}`);
});

const nowMs = 100_000;
const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
const pastMs = fc.oneof(
  fc.integer({ min: nowMs - 6000, max: nowMs }),
  fc.integer({ min: nowMs - 40_000, max: nowMs }),
);
const mostly = (usual, rare) => fc.constantFrom(usual, usual, usual, rare);
const anyNode = fc.record({
  isManager: mostly(false, true),
  heardAtMs: pastMs,
  periodMs: fc.constantFrom(5000, 5000, 5000, 1000, 20_000),
  canBeAsked: mostly(true, false),
  isLeaving: fc.constant(false),
  notBeforeMs: mostly(0, nowMs + 3000),
  answering: fc.subarray(ids, { maxLength: 2 }),
  silentSinceMs: fc.array(fc.tuple(fc.constantFrom(...ids), pastMs)).map((all) => new Map(all)),
  rule: fc.constantFrom(undefined, 'heartbeats', 'unreachable', 'answering', 'manySilent'),
});
const anyCluster = fc
  .array(anyNode, { minLength: 1, maxLength: ids.length })
  .map((nodes) => nodes.map((node, index) => ({ ...node, nodeId: ids[index] })));

/** Checks every node of random clusters, with the time that the verdict gives it after its last heartbeat. */
async function forEveryNode(check, clusters = anyCluster) {
  const property = fc.property(clusters, (nodes) => {
    const verdicts = judgeNodes(nodes, nowMs);
    for (const node of nodes)
      check({ node, nodes, graceMs: verdicts.get(node.nodeId).downAtMs - node.heardAtMs });
  });
  await fc.assert(property, { numRuns: 1000 });
}

test('no reports keep a node up beyond 30 s, three heartbeats or a new leader’s grace', async () => {
  await forEveryNode(({ node, graceMs }) => {
    const { periodMs, notBeforeMs, heardAtMs } = node;
    expect(graceMs).toBeLessThanOrEqual(Math.max(30_000, 3 * periodMs, notBeforeMs - heardAtMs));
    expect(heardAtMs + graceMs).toBeGreaterThanOrEqual(notBeforeMs);
  });
});

test('a node gets three heartbeats, or 4 s if it can be asked and more than one worker reports it', async () => {
  let hurried = 0;
  await forEveryNode(({ node, nodes, graceMs }) => {
    const accusers = nodes.filter((one) => one !== node && one.silentSinceMs.has(node.nodeId));
    const isReported = accusers.length > 1 || accusers.some(({ isManager }) => isManager);
    const mayHurry = isReported && node.canBeAsked && node.periodMs === 5000;
    expect(graceMs).toBeGreaterThanOrEqual(mayHurry ? 4000 : 3 * node.periodMs);
    if (graceMs < 3 * node.periodMs) hurried += 1;
  });
  expect(hurried).toBeGreaterThan(0);
});

test('a node that answers the probes of a live peer gets 30 s', async () => {
  const witness = { nodeId: 'witness', heardAtMs: nowMs, answering: ids };
  const clusters = anyCluster.map((nodes) => [...nodes, { ...nodes[0], ...witness }]);
  await forEveryNode(({ node, graceMs }) => {
    const isJudged = node.nodeId !== witness.nodeId;
    expect(graceMs).toBeGreaterThanOrEqual(isJudged ? 30_000 : 0);
  }, clusters);
});

test('if over a third of the nodes, and more than one, are silent, each of them gets 30 s', async () => {
  const isSilent = ({ heardAtMs, periodMs }) => nowMs - heardAtMs >= 2 * periodMs;
  await forEveryNode(({ node, nodes, graceMs }) => {
    const areMany = nodes.filter(isSilent).length > Math.max(1, nodes.length / 3);
    expect(graceMs).toBeGreaterThanOrEqual(areMany && isSilent(node) ? 30_000 : 0);
  });
});

test('the order of the nodes does not matter', async () => {
  const property = fc.property(anyCluster, (nodes) => {
    expect(judgeNodes(nodes.toReversed(), nowMs)).toEqual(judgeNodes(nodes, nowMs));
  });
  await fc.assert(property);
});

test('a node whose daemon lags accuses no peer', async () => {
  const property = fc.property(anyCluster, (nodes) => {
    const judged = (change) =>
      judgeNodes(
        nodes.map((node) => ({ ...node, ...change })),
        nowMs,
      );
    expect(judged({ isLagging: true })).toEqual(judged({ silentSinceMs: new Map() }));
  });
  await fc.assert(property);
});
