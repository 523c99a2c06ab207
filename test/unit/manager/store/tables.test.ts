// The tables of level 2 on a real store: their indexes and buckets, snapshots, the pending view, and the level that each change needs.
import { beforeEach, describe, expect, test } from 'vitest';
import { asId } from '../../../../common/pure/ids.ts';
import { configBucket, networkBucket, secretBucket } from '../../../../manager/store/buckets.ts';
import { minLevelOf } from '../../../../manager/store/min-level.ts';
import { createOp, deleteOp, readBucket } from '../../../../manager/store/ops.ts';
import { PendingView } from '../../../../manager/store/pending-view.ts';
import { captureSnapshot } from '../../../../manager/store/snapshot.ts';
import { SnapshotInstaller } from '../../../../manager/store/snapshot-installer.ts';
import { tables } from '../../../../manager/store/tables.ts';
import {
  newAttachment,
  newCluster,
  newClusterLifecycle,
  newNetwork,
  newNodeTunnel,
  newSecret,
  newService,
  newTaskAddress,
  Table,
} from '../../../../proto/gen/objects.ts';
import {
  newAttachmentSpec,
  newContainerSpec,
  newEndpointSpec,
  newFileReference,
  newNetworkAttachmentConfig,
  newPortConfig,
  newSecretSpec,
  newServiceSpec,
  newTaskSpec,
} from '../../../../proto/gen/specs.ts';
import { putValue, StoreFixture } from '../../../lib/manager/store-fixture.ts';

const data = new TextEncoder().encode('hunter2');
const cluster = createOp({
  kind: 'cluster',
  value: newCluster({ id: 'c', lifecycle: newClusterLifecycle({ level: 2 }) }),
});
const network = createOp({ kind: 'network', value: newNetwork({ id: 'net' }) });
const tunnel = newNodeTunnel({ address: '10.255.0.1/16' });
const using = newServiceSpec({
  task: newTaskSpec({
    networks: [newNetworkAttachmentConfig({ target: 'net' })],
    container: newContainerSpec({
      secrets: [newFileReference({ id: 'secret' })],
      configs: [newFileReference({ id: 'config' })],
    }),
  }),
});

function blob(kind: 'secret' | 'config') {
  const value = newSecret({ id: kind, spec: newSecretSpec({ name: 'Key' }), content: { data } });
  return createOp({ kind, value });
}

function attach(id: string, nodeId: string) {
  const spec = newAttachmentSpec({ nodeId, networkId: 'net' });
  return createOp({ kind: 'attachment', value: newAttachment({ id, spec }) });
}

function ids(rows: Iterable<{ id: string }>): string[] {
  return [...rows].map(({ id }) => id);
}

describe('a store at level 2', () => {
  let fixture: StoreFixture;

  beforeEach(() => {
    fixture = new StoreFixture();
    fixture.change({
      ops: [cluster, network, blob('secret'), blob('config'), attach('a', 'n1'), attach('b', 'n2')],
    });
  });

  test('a new spec keeps the content, moves the name index and puts no data into the timeline', () => {
    const { view, store } = fixture;
    expect(ids(view.named(Table.secrets, 'key'))).toEqual(['secret']);
    fixture.change({
      ops: [putValue('secret', { kind: 'secretSpec', value: newSecretSpec({ name: 'other' }) })],
    });
    expect(view.named(Table.secrets, 'key')).toEqual([]);
    expect(view.named(Table.secrets, 'other')).toMatchObject([{ content: { data } }]);
    expect(ids(view.named(Table.configs, 'key'))).toEqual(['config']);
    expect(store.timeline().at(-1)?.changes).toEqual(['update secrets/secret spec']);
    expect(store.timeline()[0]?.changes).toContain('create secrets/secret');
  });

  test.each([secretBucket('secret'), configBucket('config'), networkBucket('net')])(
    'a read of %s is refused after a service or a task began to use it',
    (bucket) => {
      const { view } = fixture;
      const outcomeAfter = (change: () => unknown): string => {
        const reads = [readBucket(bucket, view.bucketVersion(bucket))];
        change();
        return fixture.apply({ reads }).outcome.kind;
      };
      expect(outcomeAfter(() => fixture.service('other'))).toBe('done');
      expect(outcomeAfter(() => fixture.service('web', { spec: using }))).toBe('refused');
      expect(outcomeAfter(() => fixture.task('t', { serviceId: 'web' }))).toBe('refused');
      expect(ids(view.servicesUsing(bucket))).toEqual(['web']);
      fixture.change({ ops: [putValue('web', { kind: 'serviceSpec', value: newServiceSpec() })] });
      expect(view.servicesUsing(bucket)).toEqual([]);
    },
  );

  test('the bucket of a secret is forgotten with it', () => {
    const version = fixture.service('web', { spec: using });
    expect(fixture.view.bucketVersion(secretBucket('secret'))).toBe(version);
    fixture.change({ ops: [deleteOp(Table.secrets, 'secret')] });
    expect(fixture.view.bucketVersion(secretBucket('secret'))).toBe(0);
  });

  test('the pending view lists attachments by node and network with the sets in flight', () => {
    const pending = new PendingView(fixture.store);
    pending.add(fixture.complete({ ops: [attach('c', 'n1'), deleteOp(Table.attachments, 'b')] }));
    expect(ids(pending.attachmentsOfNode(asId('n1')))).toEqual(['a', 'c']);
    expect(ids(pending.attachmentsOfNetwork(asId('net')))).toEqual(['a', 'c']);
    expect(ids(fixture.view.attachmentsOfNetwork(asId('net')))).toEqual(['a', 'b']);
  });

  test('a snapshot restores every table, index and checksum', () => {
    fixture.node('n1', { network: tunnel });
    fixture.service('web', { spec: using });
    const value = newTaskAddress({ networkId: 'net', address: '10.0.2.3/24' });
    fixture.change({ ops: [putValue('a', { kind: 'attachmentAddress', value })] });
    const installer = new SnapshotInstaller();
    for (const cut = captureSnapshot(fixture.store); !cut.isDone;)
      installer.feed(cut.encodeSlice(5));
    while (installer.step(100));
    const state = installer.finish();
    for (const { table } of tables)
      if (table !== Table.tasks) expect(state.rows(table)).toEqual(fixture.view.rows(table));
    expect(state.nodes()[0]?.tunnel).toEqual(tunnel);
    expect(state.attachmentsOfNode(asId('n1'))).toMatchObject([{ address: value }]);
    expect(state.contentChecksum).toBe(fixture.store.state.contentChecksum);
  });
});

test.each([
  [{}, 1],
  [{ admitsContainers: true }, 8],
])('a spec with the port %j needs level %i', (port, level) => {
  const endpoint = newEndpointSpec({ ports: [newPortConfig(port)] });
  const ops = [
    createOp({ kind: 'service', value: newService({ spec: newServiceSpec({ endpoint }) }) }),
  ];
  expect(minLevelOf({ reads: [], ops })).toBe(level);
});
