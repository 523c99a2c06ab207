// The Compose projects of the soak test, each as its files by name.
import type { SoakCluster } from './cluster.ts';

export type Project = Readonly<Record<string, string>>;

const healthcheck = { test: ['CMD', '/web', 'health'], interval: '5s' };
/** The cluster keeps an unused file tree for an hour, so the rounds repeat a few versions of the mounted files. */
const treeVersions = 3;

function route(name: string): object {
  return { 'shoal.http.host': `${name}.test`, 'shoal.http.tls': 'internal' };
}

function on(hostname: string): object {
  return { placement: { constraints: [`node.hostname==${hostname}`] } };
}

/** A site with a new image and a new secret in each round. */
export function site({ bed }: SoakCluster, round: number): Project {
  const web = {
    build: 'app',
    restart: 'always',
    healthcheck,
    environment: {
      GRACEFUL: '1',
    },
    ports: ['8080:80'],
    secrets: ['key'],
    volumes: ['./static:/static:ro'],
    deploy: {
      replicas: 4,
      labels: route('site'),
      update_config: { parallelism: 2 },
      rollback_config: { parallelism: 2 },
    },
  };
  return {
    'compose.yaml': JSON.stringify({ services: { web }, secrets: { key: { file: 'key' } } }),
    'app/Dockerfile': `FROM ${bed.image}\nCOPY source /\nENV VERSION=${round}\n`,
    // Large enough for a leaked archive to show in the data root.
    'app/source': String(round).padEnd(200_000),
    'static/page': String(round % treeVersions),
    key: `key of round ${round}`,
  };
}

/** Services that stay: a volume each on a manager and on the worker, a site that sleeps, and a cron job. */
export function office({ bed, shellImage }: SoakCluster): Project {
  const store = (hostname: string) => ({
    image: shellImage,
    command: ['sh', '-c', 'while :; do echo $$RANDOM >/data/row; sleep 5; done'],
    volumes: [`${hostname}:/data`],
    deploy: { ...on(hostname), labels: { 'shoal.backup.keep': '3' } },
  });
  const sleeps = { 'shoal.scale.min': '0', 'shoal.scale.max': '1', 'shoal.scale.idle': '3s' };
  const services = {
    'store-n1': store('n1'),
    'store-n4': store('n4'),
    nap: { image: bed.image, deploy: { ...on('n4'), labels: { ...route('nap'), ...sleeps } } },
    report: {
      image: shellImage,
      command: 'echo report sent',
      deploy: on('n4'),
      'x-shoal': { cron: { schedule: '* * * * *' } },
    },
  };
  return { 'compose.yaml': JSON.stringify({ services, volumes: { n1: {}, n4: {} } }) };
}

/** A stack whose name, network, volume, port and certificate are new in each round. */
export function preview({ bed }: SoakCluster, round: number): Project {
  const web = {
    image: bed.image,
    healthcheck,
    ports: [`${10_000 + round}:80`],
    volumes: ['data:/data'],
    deploy: { ...on(round % 2 === 0 ? 'n1' : 'n4'), labels: route(`try-${round}`) },
  };
  return { 'compose.yaml': JSON.stringify({ services: { web }, volumes: { data: {} } }) };
}
