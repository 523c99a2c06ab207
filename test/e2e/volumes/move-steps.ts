import { expect, test } from 'vitest';

import type { Database } from './database.ts';

export function moveSteps(db: Database): void {
  test('a drain of its node, and a move back', async () => {
    const first = await db.server();
    const home = first.host;
    const [manager] = db.others(home);
    await db.shoal(manager, `node drain --wait ${home.name}`);
    const second = await db.server(first);
    await db.expectIntact();
    expect(second.host.name).not.toBe(home.name);

    await manager.mustDocker('node', 'update', '--availability', 'active', home.name);
    await db.shoal(manager, `volume move pgdata ${home.name}`);
    const third = await db.server(second);
    await db.expectIntact();
    expect(third.host.name).toBe(home.name);
  });

  test('a restart of the leader under `service scale` and `volume move`', async () => {
    await db.shoal(db.bed.host(1), `service create -d --name web --replicas 0 ${db.bed.image}`);
    await db.shoalOverRestart(await db.swarm.agreedLeader(), 'service scale web=2', /scaled to/);
    await db.shoal(db.bed.host(1), 'service rm web');

    const old = await db.server();
    const [{ name }] = db.others(old.host);
    await db.shoalOverRestart(
      await db.swarm.agreedLeader(),
      `volume move pgdata ${name}`,
      /Moving/,
    );
    const { host } = await db.server(old);
    await db.expectIntact();
    expect(host.name).toBe(name);
  });
}
