// Two spellings of one value give the same spec and the same findings.
import { expect, test } from 'vitest';

import { translateProject } from '../../../../cli/compose/translate/translate.ts';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { readServiceSpec } from '../../../../node/httpapi/shapes/service-spec-reader.ts';
import { loadSample } from '../../../lib/cli/compose-projects.ts';

const facts = {
  readFile: () => Buffer.from('a'),
  variable: () => '',
  projectMount: () => undefined,
};

function load(keys: string, rest = '') {
  const text = `services:
  web: { image: app, ${keys} }
  db: { image: db }
volumes: { data: }
secrets: { key: { file: key } }
configs: { conf: { file: conf } }
${rest}`;
  return loadSample({ files: { 'compose.yaml': text } });
}

function deploy(keys: string, rest = '') {
  const { project, errors } = load(keys, rest);
  expect(errors).toEqual([]);
  const { request, findings } = translateProject(project.model, facts);
  const {
    Services: [{ Spec, ...service }],
    ...others
  } = JSON.parse(JSON.stringify(request));
  return {
    spec: readServiceSpec(new JsonFields(Spec)),
    service,
    others,
    findings: findings.map(({ kind, path }) => `${kind} ${path.join('.')}`),
  };
}

const yes = ['true', 'True', '"true"', '"TRUE"', 'yes', 'Y', 'on', '"${UNSET:-true}"'];
const no = ['false', 'FALSE', '"false"', '"False"', 'no', 'n', 'Off'];
const three = ['3', '"3"', '"+3"', '0x3', '3.0', '"${UNSET:-3}"'];
const modes = ['0440', '0o440', '288', '"440"', '"0440"', '"0o440"', '"0x120"', '"0b100100000"'];
const sizes = [
  '1g',
  '1G',
  '1gb',
  '1GiB',
  '1024m',
  '1 g',
  '1.g',
  '1.0g',
  '1e0g',
  '1.024e3m',
  '1073741824',
  '"+1073741824"',
];
const times = ['90s', '1m30s', '1.5m', '+90s', '90000ms', '90000000us', '90000000µs', '90000000μs'];

test.each<[string, string[]]>([
  ['init: %, tty: %, stdin_open: %, read_only: %, privileged: %', yes],
  ['init: %, tty: %, privileged: %, healthcheck: { disable: % }', no],
  [
    'healthcheck: { disable: % }, depends_on: { db: { condition: service_started, restart: % } }',
    yes,
  ],
  ['depends_on: { db: { condition: service_started, required: % } }', no],
  [
    'volumes: [{ type: volume, source: data, target: /d, read_only: %, volume: { nocopy: % } }]',
    yes,
  ],
  ['volumes: [{ type: bind, source: /a, target: /a, bind: { create_host_path: % } }]', no],
  ['networks: { default: { use_service_name_alias: % } }', no],
  ['x-shoal: { templates: % }, environment: { A: "{{.Node.ID}}" }', yes],
  ['x-shoal: { route: { host: a.example, compress: % } }', ['true', '"true"', 'yes', 'On']],
  ['x-shoal: { updates: %, templates: % }', no],
  ['scale: %, pids_limit: %, oom_score_adj: %, cpus: %, ulimits: { nofile: % }', three],
  [
    'deploy: { replicas: %, update_config: { parallelism: % }, restart_policy: { max_attempts: % } }',
    three,
  ],
  [
    'healthcheck: { retries: % }, ports: [{ target: %, published: 3 }], gpus: [{ count: % }]',
    three,
  ],
  ['secrets: [{ source: key, mode: % }], configs: [{ source: conf, mode: % }]', modes],
  ['volumes: [{ type: tmpfs, target: /t, tmpfs: { mode: % } }]', modes],
  ['mem_limit: %, mem_reservation: %, shm_size: %, memswap_limit: %', sizes],
  [
    'stop_grace_period: %, healthcheck: { interval: % }, deploy: { update_config: { delay: % } }',
    times,
  ],
  ['cpus: %', ['0.5', '.5', '"0.50"', '5e-1']],
  ['cpu_rt_runtime: %', ['400000', '"400000"', '400ms']],
  ['umask: %', ['0022', '"022"', '0o22', '18', '"18"', 'null']],
  ['pull_policy: %', ['missing', 'if_not_present']],
  ['command: %', ['a "b c"', '[a, b c]']],
  ['healthcheck: { test: % }', ['a b', '[CMD-SHELL, a b]']],
  [
    'environment: %, labels: %, sysctls: %',
    ['[a=1, b=true]', '{ a: 1, b: true }', '{ b: "true", a: "1" }'],
  ],
  ['extra_hosts: %', ['["a:::1"]', '["a=[::1]"]', '{ a: "::1" }', '{ a: ["[::1]"] }']],
  ['dns: %, dns_search: %', ['10.0.0.1', '[10.0.0.1]']],
  ['cap_add: [%], cap_drop: [%]', ['net_admin', 'CAP_NET_ADMIN']],
  ['ulimits: { nofile: % }', ['5', '{ soft: "5", hard: 5 }']],
  ['group_add: [%], expose: [%]', ['80', '"80"']],
  ['x-shoal: { route: a.example }, expose: [%]', ['80', '80/tcp', '80-80']],
  ['depends_on: %', ['[db]', '{ db: { condition: service_started } }']],
  ['networks: %', ['[default]', '{ default: }', '{ default: { use_service_name_alias: true } }']],
  ['gpus: %', ['all', '[{ count: all }]', '[{ count: -1, capabilities: [gpu] }]']],
  ['devices: [%]', ['/dev/a', '"/dev/a:/dev/a:rwm"', '{ source: /dev/a }']],
  [
    'secrets: [%]',
    ['key', '{ source: key }', '{ source: key, target: /run/secrets/key, mode: 0444, uid: "0" }'],
  ],
  ['configs: [%]', ['conf', '{ source: conf, target: /conf }']],
  [
    'volumes: [%]',
    [
      '"data:/d:ro"',
      '"data:/d/:ro"',
      '{ type: volume, source: data, target: /d, read_only: true }',
    ],
  ],
  ['volumes: [%]', ['"/a:/b"', '"/a/:/b:rw"', '{ type: bind, source: /a, target: /b }']],
  [
    'ports: [%]',
    [
      '"81:80/udp"',
      '"81-81:80/UDP"',
      '{ published: 81, target: "80", protocol: udp }',
      '{ published: "81", target: 80, protocol: UDP, mode: ingress }',
    ],
  ],
  ['ports: [%]', ['"127.0.0.1:81:80"', '{ host_ip: 127.0.0.1, published: 81, target: 80 }']],
  ['ports: [%]', ['80', '"80/tcp"', '"0:80"', '{ target: 80 }', '{ target: 80, published: "" }']],
  ['security_opt: ["no-new-privileges%"]', ['', ':true', '=true', '=1', '=True']],
  ['security_opt: ["no-new-privileges%"]', [':false', '=false', '=0', '=f', '=False', ':FALSE']],
  ['secrets: [{ source: key, mode: % }]', ['0', '""']],
  ['security_opt: [%]', ['"label:disable"', 'label=disable']],
  [
    '%',
    [
      'restart: "on-failure:3"',
      'deploy: { restart_policy: { condition: on-failure, max_attempts: 3 } }',
    ],
  ],
  [
    '%',
    [
      'scale: 2, cpus: 1, mem_limit: 1g',
      'deploy: { replicas: 2, resources: { limits: { cpus: "1", memory: 1G } } }',
    ],
  ],
  [
    '%',
    [
      'tmpfs: "/t:size=1m,mode=1777"',
      'volumes: [{ type: tmpfs, target: /t, tmpfs: { size: 1m, mode: 01777 } }]',
    ],
  ],
])('%s', (keys, spellings) => {
  const [first, ...others] = spellings.map((one) => keys.replaceAll('%', () => one));
  const expected = deploy(first);
  for (const other of others) expect([other, deploy(other)]).toEqual([other, expected]);
});

test.each(no)('checkpoint: %s is off', (word) => {
  expect(deploy('', `x-shoal: { checkpoint: ${word} }`).others.Checkpoint).toBe('off');
});

test.each([
  ['pull_policy: alwayss', 'it must be always, never'],
  ['pull_policy: every_1dx', 'it must be always, never'],
  ['ports: [{ target: 80, published: http }]', 'it must be a port or a range'],
  ['mem_limit: 1.2.3g', 'it must be a size'],
  ['secrets: [{ source: key, mode: "0448" }]', 'it must be an octal mode'],
  ['umask: u=rwx', 'it must be a mask'],
])('%s does not load', (keys, message) => {
  expect(load(keys).errors).toEqual([expect.stringContaining(message)]);
});

test.each([
  ['umask: 0077', '', 'services.web.umask'],
  ['umask: 0', '', 'services.web.umask'],
  ['restart: "on-failure:often"', '', 'services.web.restart'],
  ['pre_start: [{ command: a, cap_add: [ALL] }]', '', 'services.web.pre_start'],
  ['depends_on: [seed]', 'jobs: { seed: { image: a, triggers: { manual: true } } }', 'jobs.seed'],
])('%s loads, and a deploy refuses it by name', (keys, rest, key) => {
  expect(deploy(keys, rest).findings).toEqual([`refused ${key}`]);
});

test('the repairs of under-indented lines do not count towards the limit', () => {
  const keys = Array.from({ length: 550 }, (_, index) => `  key${index}: value`);
  const lists = (indent) =>
    Array.from({ length: 50 }, (_, index) => `  list${index}: [\n${indent}a]`);
  const file = (indent) => ['x-data:', ...keys, ...lists(indent)].join('\n');
  expect(deploy('', file('  '))).toEqual(deploy('', file('    ')));
});

test("use_service_name_alias: false takes only the service's name from the network", () => {
  const { spec, findings } = deploy(
    'networks: { default: { use_service_name_alias: false, aliases: [site] } }',
  );
  expect([spec.task.networks[0].aliases, findings]).toEqual([['shop-web-1', 'site'], []]);
});
