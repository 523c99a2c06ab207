import { mkdir, writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { postgresLedger } from './ledger.ts';

/** Prints each `HOST:PORT` of `$TARGETS` that accepts a connection. */
const reach =
  'for t in $TARGETS; do if nc -w 2 ${t%:*} ${t#*:} -e true 2>/dev/null; then echo $t; fi; done';
const on = (node: string) => ({ placement: { constraints: [`node.hostname==${node}`] } });

/** `${N}` gives each stack its own ports. The site tries the targets as its first and its last act. */
async function writeStore(cluster: Cluster, targets: readonly string[]): Promise<void> {
  const tries = `try() { ${reach.replaceAll('$', '$$$$')} >>/up/$$NAME; echo tried >>/up/$$NAME; }`;
  const common = {
    image: `${cluster.registry}/sqlite`,
    environment: {
      TARGETS: targets.join(' '),
      NAME: '${COMPOSE_PROJECT_NAME}',
      ROUND: '${ROUND:-1}',
    },
  };
  const services = {
    db: {
      image: `${cluster.registry}/postgres`,
      ports: ['0.0.0.0:545${N}:5432'],
      deploy: on('n2'),
    },
    web: {
      ...common,
      command: ['sh', '-c', `${tries}; try; trap 'try; exit' TERM; httpd -f -h /up & wait`],
      ports: ['809${N}:80'],
      volumes: ['up:/up'],
      deploy: on('n3'),
      'x-shoal': { route: { host: '${COMPOSE_PROJECT_NAME}.test', port: 80, tls: 'off' } },
    },
    mailer: common,
  };
  await mkdir(cluster.path('store'));
  await writeFile(
    cluster.path('store/compose.yaml'),
    JSON.stringify({ services, volumes: { up: {} } }),
  );
}

/** Even after an update through Docker's API, the copy serves only on loopback. */
async function expectClosed(cluster: Cluster): Promise<void> {
  await cluster.must('docker service update -q --force staging_web');
  for (const { address: one } of cluster.bed.hosts) {
    expect(await cluster.must(cluster.outside(`curl -sm 5 -H Host:staging.test ${one}`))).toContain(
      'closed until it is deployed with --allow visitors',
    );
    for (const port of [5451, 8091])
      expect(await cluster.must(cluster.outside(`curl -sm 5 ${one}:${port} || echo $?`))).toBe('7');
  }
  expect(await cluster.bed.host(1).curl('http://127.0.0.1:8091/2026/a.png')).toContain('picture');
}

export function copySteps(cluster: Cluster): void {
  const must = (line: string) => cluster.must(`exec 2>&1; export N=1; ${line}`, 'store');
  const addresses = () => cluster.bed.hosts.map(({ address }) => address);
  const targets = () => [
    cluster.registry,
    ...addresses().flatMap((one) => [`${one}:80`, `${one}:5450`, `${one}:8090`]),
  ];
  const sql = (port: number, text: string) =>
    must(cluster.outside(`psql -XAtqc '${text}' -h ${addresses()[0]} -p ${port} -U postgres`));

  test("a copy of a stack has its source's data, serves once that is allowed, and reaches nothing outside", async () => {
    await writeStore(cluster, targets());
    await must('N=0 shoal deploy --yes');
    await postgresLedger(cluster, 5450).expectIntact();
    await cluster.exec('store_web', 'mkdir /up/2026; echo picture >/up/2026/a.png');
    expect(await cluster.exec('store_mailer', reach)).toBe(targets().join('\n'));
    const rows = await sql(5450, 'select id from inserted');
    const command = 'shoal deploy staging --data-from store';
    expect(await cluster.refusal(`N=0 ${command}`, 'store')).toContain('would share port 5450');
    console.log(await must(command));
    await expectClosed(cluster);
    await must('shoal deploy staging --allow visitors');
    await expect.poll(() => sql(5451, 'select id from inserted'), patience).toBe(rows);
    await sql(5451, 'drop table inserted');
    expect(await sql(5450, 'select id from inserted')).toBe(rows);
    for (const one of addresses())
      for (const url of [`${one}:8091`, `-H Host:staging.test ${one}`])
        expect(await must(cluster.outside(`curl -sfm 5 ${url}/2026/a.png`))).toBe('picture');
    for (const service of ['staging_web', 'staging_mailer'])
      expect(await cluster.exec(service, `TARGETS="$TARGETS db:5432"; ${reach}`)).toBe('db:5432');
  });

  test('a copy of a stack stays isolated until the user allows its traffic', async () => {
    await must('ROUND=2 shoal deploy staging; shoal stack rollback --yes staging');
    const oneOff = `shoal compose -p staging run --rm -T mailer sh -c '${reach}; echo tried' 2>/dev/null </dev/null`;
    expect(await must(oneOff)).toBe('tried');
    await must('shoal stack rm --yes staging; shoal deploy staging');
    expect(await cluster.exec('staging_web', 'cat /up/staging')).toMatch(/^(?:tried\n){10}tried$/);
    await must('shoal deploy staging --allow outbound');
    for (const service of ['staging_web', 'staging_mailer'])
      expect(await cluster.exec(service, reach)).toBe(targets().join('\n'));
    await must('shoal stack rm --volumes --yes staging');
    expect(await must('shoal volume ls -q')).not.toContain('staging');
  });

  test('a copy of a busy database, and of one file of a snapshot, reach the laptop', async () => {
    const volume = await must('shoal volume ls -q | grep store_db');
    const insert = `psql -h ${addresses()[0]} -p 5450 -U postgres -qc "insert into inserted values ($((n+=1)))"`;
    const writing = must(
      cluster.outside(`n=1000; until [ -e over ]; do ${insert}; sleep 0.05; done`),
    );
    const said = await must(`shoal volume export ${volume} db.tar || true; touch over`);
    await writing;
    expect(said).toMatch(/paused for \d+ ms/);
    await must(`shoal volume import --overwrite ${volume} db.tar`);
    const isWhole = 'select count(*) = max(id) - 1000 from inserted where id > 1000';
    await expect.poll(() => sql(5450, isWhole), patience).toBe('t');

    await must(
      'shoal volume repository show || { mkdir ../kept; shoal volume repository set "${PWD%/*}/kept"; }',
    );
    await must('shoal volume backup store_up');
    await cluster.exec('store_web', 'rm -r /up/2026');
    const listed = await must('shoal volume files -R store_up');
    expect(listed).toMatch(/^file +8 ?B +\S+ +2026\/a.png$/m);
    const fetch = 'shoal volume export store_up --snapshot latest';
    console.log(said, listed, await must(`${fetch} --path /2026/a.png found`));
    expect(await must('grep -r . found')).toBe('found/2026/a.png:picture');
    expect(await cluster.refusal(`${fetch} --path b.png none`)).toContain('has no b.png');
    expect(await cluster.refusal(`${fetch} --path ../a none`)).toContain('no path within');
    await must('shoal stack rm --volumes --yes store');
  });
}
