import { mkdir, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';

/** An address of the testbed's gateway, to which the hosts have only their default route. */
const database = '172.20.5.5';
const shared = { external: true, name: 'commons' };
const lan = { ipam: { config: [{ subnet: '172.20.0.0/16' }] } };

/** A token's stack `guest` and an admin's stack `house`, both on the first host. */
class Neighbours {
  readonly cluster: Cluster;
  token = '';

  constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  get apiAddress(): string {
    return `${this.cluster.bed.host(2).address}:2376`;
  }

  /** A service that responds with `text`. */
  server(text: string, more: object = {}, port = 80) {
    return {
      image: `${this.cluster.registry}/shell`,
      entrypoint: ['sh', '-c', `echo ${text} >/index.html; exec busybox httpd -f -p ${port} -h /`],
      stop_grace_period: '0s',
      deploy: {
        placement: { constraints: [`node.hostname==${this.cluster.bed.host(1).name}`] },
        update_config: { monitor: '1s' },
      },
      ...more,
    };
  }

  /** Writes the project, and returns the command that deploys it. */
  async #deploy(name: string, services: object, networks: object): Promise<string> {
    const text = JSON.stringify({ name, services, networks: { shared, ...networks } });
    await writeFile(this.cluster.path(`neighbours/${name}.yaml`), text);
    return `shoal deploy -y --prune -f ${name}.yaml 2>&1`;
  }

  async asAdmin(name: string, services: object, networks: object = {}): Promise<void> {
    await this.cluster.must(await this.#deploy(name, services, networks), 'neighbours');
  }

  async asToken(services: object, networks: object = {}, code = 0) {
    return await this.inPipeline(await this.#deploy('guest', services, networks), code);
  }

  async inPipeline(line: string, code = 0): Promise<string> {
    const variables = `SHOAL_HOST=tcp://${this.apiAddress} SHOAL_TOKEN=${this.token} SHOAL_CA_FILE=ca.pem`;
    const result = await this.cluster.run(
      `${variables} ${this.cluster.outside(line)}`,
      'neighbours',
    );
    expect(result.code, `${line}: ${result.stdout}`).toBe(code);
    return result.stdout;
  }

  fetch(service: string, target: string): Promise<string> {
    return this.cluster.exec(service, `busybox timeout 5 busybox wget -qO- ${target} 2>&1 || true`);
  }

  guest() {
    const db = this.server('guest', { networks: ['default', 'shared'], ports: ['8124:80'] });
    return { db };
  }

  /** What only an admin may give the token's stack. */
  greedy() {
    return {
      fixed: this.server('guest', { networks: { lan: { ipv4_address: database } } }),
      bridged: this.server('guest', { network_mode: 'bridge' }),
    };
  }
}

export function sharedHostSteps(cluster: Cluster): void {
  const both = new Neighbours(cluster);

  beforeAll(async () => {
    await cluster.bed.host(2).stop();
    await cluster.bed.host(2).startDaemon({ '--api-addr': both.apiAddress });
    await cluster.swarm.settled();
    await cluster.pushImages({
      shell: async (socketPath, reference) => {
        await loadBusyboxImage(socketPath);
        await cluster.bed.host(1).dockerOfEngine('tag', busyboxImage, reference);
      },
    });
    await mkdir(cluster.path('neighbours'));
    await cluster.must(cluster.outside(`ip address add ${database}/32 dev lo`));
    await cluster.must('shoal ca >neighbours/ca.pem; docker network create -d overlay commons');
    both.token = await cluster.must(
      'shoal token create -q --role operator --stack guest --grant network:commons guest-ci',
    );
    await both.asToken(both.guest());
    const allow = [cluster.bed.host(1).address.replace(/\d+$/, '0/24')];
    const route = (host: string, more = {}) => ({
      'x-shoal': { route: { host, port: 80, tls: 'off', ...more } },
    });
    await both.asAdmin('house', {
      db: both.server('house', route('staff.test', { allow })),
      web: both.server('public', { networks: ['shared', 'default'], ...route('public.test') }),
      home: both.server('home', { network_mode: 'host' }, 8123),
    });
  });
  afterAll(async () => {
    await cluster.must('shoal stack rm guest; shoal stack rm house; shoal token rm guest-ci');
    await cluster.must(cluster.outside(`ip address del ${database}/32 dev lo`));
  });

  test("a free port serves, and an alias does not hide a later neighbour's service", async () => {
    expect(await cluster.bed.curl(cluster.bed.host(3), 8124)).toContain('guest');
    expect(await both.fetch('house_web', 'http://db')).toBe('house');
    expect(await both.fetch('house_web', 'http://guest_db')).toBe('guest');
  });

  test("a container passes a route's allow through no node, and the LAN still does", async () => {
    for (const { address } of cluster.bed.hosts) {
      const target = (host: string) => `--header 'Host: ${host}' http://${address}`;
      expect(await both.fetch('guest_db', target('staff.test'))).toContain('403');
      expect(await both.fetch('guest_db', target('public.test'))).toBe('public');
      expect(await both.fetch('house_home', target('staff.test'))).toBe('house');
    }
    const { text } = await cluster.bed.host(1).api('GET', '/shoal/risks');
    expect(text).toContain('allow-admits-containers:house_db');
  });

  wideAllowStep(cluster, both);
  refusalSteps(cluster, both);
  failureSteps(cluster, both);
}

function wideAllowStep(cluster: Cluster, both: Neighbours): void {
  test('a wide allow admits the hosts, and no container', { tags: ['long'] }, async () => {
    const { bed } = cluster;
    const allow = ['10.0.0.0/8', '172.16.0.0/12', bed.host(1).address.replace(/\d+$/, '0/24')];
    const route = { host: 'wide.test', port: 80, allow };
    await both.asAdmin('office', {
      web: both.server('office', { 'x-shoal': { route } }),
      unrouted: both.server('unrouted'),
      bridged: both.server('bridged', { network_mode: 'bridge' }),
    });
    await cluster.must('shoal route config --trusted-proxies 10.0.0.0/8,172.16.0.0/12');
    for (const { address } of bed.hosts) {
      const target = `--header 'Host: wide.test' http://${address}`;
      const forged = `--header 'X-Forwarded-For: ${address}' ${target}`;
      for (const service of ['guest_db', 'office_unrouted', 'office_bridged'])
        for (const request of [target, forged])
          expect(await both.fetch(service, request), `${service} ${request}`).toContain('403');
      expect(await both.fetch('house_home', target)).toBe('office');
    }
    await cluster.must('shoal route config --trusted-proxies none; shoal stack rm office');
  });
}

function failureSteps(cluster: Cluster, both: Neighbours): void {
  test("an image's own Traefik labels fail the release", { tags: ['long'] }, async () => {
    const image = `${cluster.registry}/labelled`;
    const lines = `FROM ${busyboxImage}\nLABEL traefik.enable=true`;
    await cluster.must(`echo '${lines}' | docker build -t ${image} -; docker push ${image}`);
    expect(await both.asToken({ labelled: both.server('guest', { image }) }, {}, 3)).toContain(
      'grant proxy:traefik',
    );
  });

  test("a failed release names no other stack's service", { tags: ['long'] }, async () => {
    // The engine's error quotes the missing program.
    await both.asToken({ broken: both.server('guest', { entrypoint: ['house_db'] }) }, {}, 3);
    expect(await cluster.must('shoal timeline')).toMatch(/rolled back.*house_db/);
    const shown = await both.inPipeline('shoal timeline; shoal stack history guest');
    expect(shown).toMatch(/rolled back.*\(hidden\)/);
    expect(shown).not.toContain('house_db');
  });
}

function refusalSteps(cluster: Cluster, both: Neighbours): void {
  const publishing = (...ports: string[]) => ({ taker: both.server('guest', { ports }) });

  test("a subnet, the default bridge and Shoal's ports need grants", async () => {
    const services = { ...both.greedy(), ...publishing('4790:80/udp', '9323:80') };
    const output = await both.asToken(services, { lan }, 1);
    for (const grant of ['subnet:172.20.0.0/16', 'network:bridge', 'port:4790', 'port:9323'])
      expect(output).toContain(`--grant ${grant}`);
  });

  test('existing uses keep deploying as a risk, and a pruned subnet loses its route', async () => {
    const services = { ...both.guest(), ...both.greedy() };
    await both.asAdmin('guest', services, { lan });
    expect(await both.asToken(services, { lan })).toContain('up to date');
    const { text } = await cluster.bed.host(1).api('GET', '/shoal/risks');
    expect(text.match(/(?<=token-shares-host:)\w+/g)).toEqual(['guest_bridged', 'guest_fixed']);
    const staff = `--header 'Host: staff.test' http://${cluster.bed.host(3).address}`;
    expect(await both.fetch('guest_bridged', staff)).toContain('403');
    const routes = () => cluster.exec('house_home', 'busybox ip route');
    expect(await routes()).toContain('172.20.');
    await both.asToken(both.guest());
    await expect.poll(routes, patience).not.toContain('172.20.');
    // The route goes with the bridge, and the node then updates its rules.
    const subnets = () => cluster.bed.host(1).engine.exec('nft', ['list set ip shoal nets']);
    await expect.poll(async () => (await subnets()).stdout, patience).not.toContain('172.20.');
    await cluster.exec('house_web', `busybox ping -c 1 -W 5 ${database}`);
  });

  test("a host's program keeps its port, and so does a stopped service on the host network", async () => {
    const host = cluster.bed.host(3);
    const program = [`${cluster.registry}/shell`, 'busybox', 'httpd', '-f', '-p', '8125'];
    await host.dockerOfEngine('run', '-d', '--name', 'program', '--network', 'host', ...program);
    await cluster.must('shoal service scale -d house_home=0');
    await expect.poll(() => cluster.containers('house_home'), patience).toEqual([]);
    expect(await both.asToken(publishing('8123:80', '8125:80'), {}, 1)).toMatch(
      /8123\/tcp belongs to a program.*8125\/tcp belongs to a program/s,
    );
    await host.dockerOfEngine('rm', '-f', 'program');
    await cluster.must('shoal service rm house_home');
    await both.asToken(publishing('8123:80', '8125:80'));
  });
}
