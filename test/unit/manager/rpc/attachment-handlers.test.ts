// The manager's side of attachable networks, called over in-memory RPC against a real store.
import { beforeEach, expect, test } from 'vitest';
import { limits } from '../../../../common/pure/limits.ts';
import { removeNetworkChange } from '../../../../manager/controlapi/networks/network.ts';
import { removeNodeChange } from '../../../../manager/controlapi/nodes/node.ts';
import { newAttachmentSpec } from '../../../../proto/gen/specs.ts';
import { attachmentsClient } from '../../../../proto/rpc/attachments.ts';
import { AttachmentRig } from '../../../lib/manager/attachment-rig.ts';
import { drive } from '../../../lib/drive.ts';

const options = { signal: new AbortController().signal };
let rig: AttachmentRig;

beforeEach(() => {
  rig = new AttachmentRig();
});

const client = (node: string) => attachmentsClient(rig.channel(node));
const run = <T>(call: Promise<T>) => drive(rig.clock, call);

function attach(node: string, network: string, address = '', aliases: string[] = []) {
  const spec = newAttachmentSpec({ networkId: `id-${network}`, nodeId: 'n2', aliases });
  return run(client(node).attach({ spec, address }, options));
}

async function list(node: string) {
  return (await run(client(node).listAttachments({}, options))).attachments;
}

test('a released address is not the next one to be allocated', async () => {
  const first = await attach('n1', 'front');
  const [held] = await list('n1');
  await run(client('n1').detach({ id: first.id, version: held?.version ?? 0 }, options));
  expect(rig.claimed('front')).toBe(0);
  expect((await attach('n1', 'front')).address).not.toBe(first.address);
});

test('a node sees and changes only its own attachments, at the version that it read', async () => {
  const { id } = await attach('n1', 'front');
  const before = await list('n1');
  const version = before[0]?.version ?? 0;
  expect(await list('n2')).toEqual([]);
  await run(client('n2').detach({ id, version }, options));
  await run(client('n2').updateAttachment({ id, version, spec: newAttachmentSpec() }, options));
  await run(client('n1').detach({ id, version: version + 1 }, options));
  expect(await list('n1')).toEqual(before);
  const spec = newAttachmentSpec({ nodeId: 'n2', networkId: 'id-closed', containerId: 'c' });
  await run(client('n1').updateAttachment({ id, version, spec }, options));
  expect(await list('n1')).toMatchObject([
    { spec: { nodeId: 'n1', networkId: 'id-front', containerId: 'c' } },
  ]);
});

test.each([
  ['front', '10.8.0.9', 'address 10.8.0.9 is already in use in network front'],
  ['front', '10.8.0.1', 'already in use'],
  ['front', '10.8.3.255', 'not a host address of network front (10.8.0.0/22)'],
  ['front', '10.1.0.5', 'not a host address'],
  ['front', '10.8.0.09', 'invalid IPv4 address'],
  ['tiny', '', 'no address is left in network tiny'],
  ['closed', '', 'network closed not manually attachable'],
  ['vlan', '', 'not an overlay network'],
  ['gone', '', 'network not found'],
])('attaching to %s with address "%s" is refused', async (network, address, message) => {
  expect((await attach('n2', 'front', '10.8.0.9')).address).toBe('10.8.0.9');
  await attach('n2', 'tiny');
  await expect(attach('n1', network, address)).rejects.toThrow(message);
  expect(await list('n1')).toEqual([]);
});

test('asking for an address that the node holds keeps an earlier detach from releasing it', async () => {
  const { id } = await attach('n1', 'front', '10.8.0.9');
  const [seen] = await list('n1');
  expect((await attach('n1', 'front', '10.8.0.9')).id).toBe(id);
  await run(client('n1').detach({ id, version: seen?.version ?? 0 }, options));
  expect(rig.claimed('front')).toBe(1);
});

test('a network removal and an attachment never both succeed', async () => {
  const { fixture } = rig.proposer;
  const staleRemoval = removeNetworkChange(fixture.view, 'front');
  await attach('n1', 'front');
  expect(fixture.apply(staleRemoval).outcome.kind).toBe('refused');
  expect(() => removeNetworkChange(fixture.view, 'front')).toThrow('in use');

  rig.proposer.answerOnce((set) => {
    fixture.change(removeNetworkChange(fixture.view, 'tiny'));
    return rig.proposer.commit(set);
  });
  await expect(attach('n1', 'tiny')).rejects.toThrow('network not found');
  expect(rig.claimed('tiny')).toBe(0);
});

test('attachments are bounded, and removing the node releases all of them', async () => {
  await expect(attach('n1', 'front', '', ['x'.repeat(3000)])).rejects.toThrow('exceed 2048 bytes');
  for (let count = 0; count < limits.nodeAttachments; count += 1) await attach('n1', 'front');
  await expect(attach('n1', 'front')).rejects.toThrow('which is the limit');
  await attach('n2', 'front');
  const { fixture } = rig.proposer;
  fixture.change(removeNodeChange(fixture.view, 'n1', true));
  expect([fixture.view.attachments().length, rig.claimed('front')]).toEqual([1, 1]);
  expect(fixture.view.claimCount('attachment-slot/n1')).toBe(0);
  await expect(attach('n1', 'front')).rejects.toThrow('not a member');
  await expect(list('n1')).rejects.toThrow('not a member');
});
