// Runs the files of deploy/monitoring in a real Prometheus, which discovers and scrapes three managers and a worker. The steps build on each other.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { selfSignedPem } from '../../lib/worker/route-certificates.ts';
import { PrometheusServer } from '../lib/prometheus-server.ts';
import { MemberDaemon } from '../node/lib/member-daemon.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 180_000 });

const shipped = resolve(import.meta.dirname, '../../../deploy/monitoring');
const metricsPort = 24_923;
const apiPort = 24_926;
const publishedPort = 24_928;
const soon = { timeout: 45_000, interval: 250 };
const hostOf = (index) => `127.0.0.${121 + index}`;
const running = new AsyncDisposableStack();
let daemons: MemberDaemon[] = [];
let remote: PrometheusServer;
let local: PrometheusServer;

async function shoal(line: string, daemon = daemons[0]) {
  const { code, stdout, stderr } = await daemon.shoal(...line.split(' '));
  expect({ code, stderr }).toMatchObject({ code: 0 });
  return stdout;
}

/** Starts Prometheus on a shipped configuration. Only addresses and intervals are changed. */
async function startPrometheus(file: string, port: number) {
  const entry = /^ {6}- host: https:.*\n(?: {8}.*\n)+/m;
  const text = (await readFile(file, 'utf8'))
    .replace(entry, (one) =>
      [0, 1].map((index) => one.replace('manager1:2376', `${hostOf(index)}:${apiPort}`)).join(''),
    )
    .replace('/var/run/shoal.sock', join(daemons[0].directory, 'api.sock'))
    .replaceAll(':9323', `:${metricsPort}`)
    .replaceAll(/interval: \d+s/g, 'interval: 1s');
  await writeFile(file, text);
  return running.use(new PrometheusServer(file, `127.0.0.1:${port}`));
}

async function startCluster() {
  daemons = await Promise.all(
    ['m1', 'm2', 'm3', 'w1'].map(async (name, index) => {
      const daemon = await MemberDaemon.start(name, `${hostOf(index)}:24920`, undefined, {
        '--metrics-addr': `${hostOf(index)}:${metricsPort}`,
        '--api-addr': `${hostOf(index)}:${apiPort}`,
      });
      running.use(daemon).engine.addImage({ reference: 'web:1' });
      for (const exitCode of [0, 1])
        daemon.engine.addImage({
          reference: `exit:${exitCode}`,
          program: { exitAfterMs: 10, exitCode },
        });
      // Leave the swarm, so that the proxy process exits.
      running.defer(async () => {
        await daemon.ask('POST', '/swarm/leave?force=1').catch(() => undefined);
      });
      return daemon;
    }),
  );
  await daemons[0].init();
  const { Manager, Worker } = await daemons[0].tokens();
  for (const daemon of daemons.slice(1)) {
    const token = daemon.name === 'w1' ? Worker : Manager;
    expect((await daemon.join([daemons[0].address], token)).status).toBe(200);
  }
}

beforeAll(async () => {
  await startCluster();
  const directory = join(daemons[0].directory, 'monitoring');
  await cp(shipped, directory, { recursive: true });
  const token = await shoal('token create -q --role monitor prometheus');
  await writeFile(join(directory, 'shoal-token'), token);
  await writeFile(join(directory, 'shoal-ca.pem'), await shoal('ca'));
  remote = await startPrometheus(join(directory, 'prometheus-remote.yml'), 24_930);
  local = await startPrometheus(join(directory, 'prometheus.yml'), 24_931);
  const create = 'service create -d --name';
  await shoal(
    `${create} shop_web --label com.docker.stack.namespace=shop --replicas 3 --update-monitor 10ms web:1`,
  );
  await shoal(`${create} stuck --replicas 2 --constraint node.hostname==none web:1`);
  await shoal(`${create} door --replicas 0 -p ${publishedPort}:80 web:1`);
  await shoal(`${create} good --mode replicated-job exit:0`);
  await shoal(`${create} bad --mode replicated-job --restart-condition none exit:1`);
  await shoal(`${create} endless --mode replicated-job exit:1`);
  await shoal(`${create} nowhere --mode global --constraint node.hostname==none web:1`);
  await shoal('service update -d --env-add A=1 shop_web');
});

afterAll(() => running.disposeAsync());

/** Waits until a query gives exactly these values, by the values of one label. */
async function expectValues(query: string, label: string, expected, server = remote) {
  const values = async () =>
    (await server.query(query)).map((one) => `${one[label]} ${one.value}`).toSorted();
  const lines = Object.entries(expected).map((pair) => pair.join(' '));
  await expect.poll(values, soon).toEqual(lines.toSorted());
}

test('both configurations discover every node once', async () => {
  for (const server of [remote, local])
    await expectValues('up', 'host', { m1: 1, m2: 1, m3: 1, w1: 1 }, server);
});

test("Traefik discovers a service's tasks with a monitor's certificate", async () => {
  const bundle = join(daemons[0].directory, 'traefik');
  await shoal(`token create --role monitor --bundle ${bundle} traefik`);
  const label = '--label traefik.http.services.site.loadbalancer.server.port=80';
  await shoal(`service create -d --name site --replicas 2 -p 24934:80 ${label} web:1`);
  const traefik = spawn(
    'traefik',
    [
      '--global.checkNewVersion=false',
      '--global.sendAnonymousUsage=false',
      '--api.insecure',
      '--entryPoints.traefik.address=127.0.0.1:24935',
      '--entryPoints.web.address=127.0.0.1:24936',
      `--providers.swarm.endpoint=tcp://${hostOf(0)}:${apiPort}`,
      '--providers.swarm.refreshSeconds=1',
      ...['ca', 'cert', 'key'].map((name) => `--providers.swarm.tls.${name}=${bundle}/${name}.pem`),
    ],
    { stdio: 'ignore' },
  );
  const servers = async () => {
    const response = await fetch('http://127.0.0.1:24935/api/http/services/site@swarm');
    return (await response.json()).loadBalancer?.servers;
  };
  try {
    await expect.poll(servers, soon).toHaveLength(2);
  } finally {
    if (traefik.kill('SIGKILL')) await once(traefik, 'exit');
    await shoal('service rm site');
  }
});

test('services, jobs and nodes have one series each, although three managers are scraped', async () => {
  await expectValues('shoal_service_replicas_desired{mode="global"}', 'service', { nowhere: 0 });
  await expectValues('shoal_service_replicas_desired{mode="replicated"}', 'service', {
    shop_web: 3,
    stuck: 2,
    door: 0,
  });
  await expectValues('shoal_service_replicas_running', 'service', {
    nowhere: 0,
    shop_web: 3,
    stuck: 0,
    door: 0,
  });
  await expectValues('shoal_service_update_state{stack="shop"}', 'state', { completed: 1 });
  await expectValues('shoal_job_last_run_failed', 'service', { good: 0, bad: 1 });
  await expectValues('ALERTS{alertname="ShoalJobFailed"}', 'service', { bad: 1 });
  await expectValues('ALERTS{alertname="ShoalServiceDown"}', 'service', { stuck: 1 });
  await expectValues('shoal_problems{kind=~"job-.*"}', 'kind', {
    'job-undone': 0,
    'job-failed': 1,
    'job-stuck': 1,
  });
  const activeFor = '(time() - shoal_job_active_since_timestamp_seconds)';
  await expectValues(`${activeFor} < bool 300`, 'service', { endless: 1 });
  await shoal('node update --availability pause w1');
  const nodes = 'shoal_cluster_node_info{state="ready"}';
  await expectValues(`sum by (role) (${nodes})`, 'role', { manager: 3, worker: 1 });
  await expectValues(`sum by (availability) (${nodes})`, 'availability', { active: 3, pause: 1 });
  await expectValues('shoal_raft_reachable_voters', 'host', { m1: 3, m2: 3, m3: 3 });
});

test('the proxy counts connections', async () => {
  // The service has no task, so the proxy resets each connection.
  for (let round = 0; round < 3; round += 1)
    await once(connect(publishedPort, '127.0.0.1').resume(), 'close').catch(() => undefined);
  const series = `shoal_published_port_connections_total{path="proxy", protocol="tcp", port="${publishedPort}"}`;
  await expectValues(series, 'service', { door: 3 });
});

test("a published port that is one of the node's own counts as failed", async () => {
  await shoal('service create -d --name clash --replicas 0 -p 24920:80 web:1');
  await expectValues('shoal_proxy_failed_ports{host="m1"}', 'host', { m1: 1 });
  expect(await shoal('status')).toContain('published port 24920/tcp is not served on node m1');
  await shoal('service rm clash');
});

test('every query of the dashboard has data', async () => {
  const dashboard = JSON.parse(await readFile(join(shipped, 'grafana-dashboard.json'), 'utf8'));
  const variables = { $job: 'shoal', $stack: '.*', $__rate_interval: '5m' };
  const expand = (text) => text.replaceAll(/\$\w+/g, (name) => variables[name]);
  const queries = dashboard.panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
  expect(queries.length).toBeGreaterThan(15);
  await shoal('node update --availability active w1');
  for (const query of queries.map(expand)) {
    const hasData = async () =>
      (await remote.query(query)).some(({ value }) => Number.isFinite(value));
    await expect.poll(hasData, { ...soon, message: query }).toBe(true);
  }
  const choices = [];
  for (const { query } of dashboard.templating.list.filter(({ type }) => type === 'query')) {
    const [, series, label] = /^label_values\((.*), (\w+)\)$/.exec(expand(query));
    choices.push(await remote.get(`label/${label}/values`, { 'match[]': series }));
  }
  expect(choices).toEqual([['shoal'], ['shop']]);
});

test('every metric that an alert reads exists', async () => {
  await shoal('route config --http-port 24932 --https-port 24933');
  await shoal(
    'service update -d --label-add shoal.http.host=door.test --label-add shoal.http.tls=internal door',
  );
  await expectValues('shoal_http_certificate_problem{source="internal"}', 'domain', {
    'door.test': 0,
  });
  // Only a certificate from a secret has a start time.
  const { chainPem, keyPem } = await selfSignedPem(['door.test']);
  const file = join(daemons[0].directory, 'door.pem');
  await writeFile(file, chainPem + keyPem);
  await shoal(`secret create door ${file}`);
  await shoal('service update -d --label-add shoal.http.tls=secret:door door');
  await expectValues('shoal_http_certificate_start_timestamp_seconds > bool 0', 'source', {
    secret: 1,
  });
  await shoal('service create -d --name client --label shoal.depends-on=stuck web:1');
  await expectValues('shoal_problem_cause_info{service="client", kind="service-down"}', 'cause', {
    stuck: 1,
  });
  await shoal('service rm client');
  const rules = await readFile(join(shipped, 'alerts.yml'), 'utf8');
  const names = [...new Set(rules.match(/shoal_\w+/g))];
  expect(await remote.get('label/__name__/values')).toEqual(expect.arrayContaining(names));
});

test('the series of a removed service vanish', async () => {
  await shoal('service rm door stuck good bad endless nowhere');
  await expectValues('count by (service) ({__name__=~"shoal_.+", service!=""})', 'service', {
    shop_web: 3,
  });
});

test('the next leader takes over the series of the cluster', async () => {
  const [{ host, value: term }] = await remote.query('shoal_raft_term and shoal_raft_leader == 1');
  const others = daemons.slice(0, 3).filter(({ name }) => name !== host);
  const each = (value) => Object.fromEntries(others.map(({ name }) => [name, value]));
  const changes = await remote.query(`shoal_raft_leader_changes_total{host="${others[0].name}"}`);
  await daemons.find(({ name }) => name === host).end('SIGKILL');
  await expectValues('shoal_raft_reachable_voters', 'host', each(2));
  await expectValues('shoal_raft_voters', 'host', each(3));
  await expectValues(`shoal_raft_term > bool ${term}`, 'host', each(1));
  await expectValues(`shoal_raft_leader_changes_total > bool ${changes[0].value}`, 'host', each(1));
  await expectValues('shoal_service_replicas_desired', 'service', { shop_web: 3 });
  await expectValues('shoal_cluster_node_info{state!="ready"}', 'node', { [host]: 1 });
});

test('the last manager reports that it has no leader', async () => {
  const [{ host: leader }] = await remote.query('shoal_raft_leader == 1');
  const [{ host: follower }] = await remote.query('shoal_raft_leader == 0');
  await daemons.find(({ name }) => name === leader).end('SIGKILL');
  await expectValues('shoal_raft_has_leader', 'host', { [follower]: 0 });
  await expectValues('ALERTS{alertname="ShoalNoLeader"}', 'job', { shoal: 1 });
  const { code, stdout } = await daemons.find(({ name }) => name === follower).shoal('status');
  expect([code, stdout]).toEqual([
    1,
    expect.stringMatching(/Problems:\n {2}the cluster has no leader[^]*node m. is down/),
  ]);
});
