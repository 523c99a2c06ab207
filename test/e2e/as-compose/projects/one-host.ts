/** Projects whose services assume that they share a host, and hooks. */
import { sh, type Projects } from '../project.ts';

export const oneHost: Projects = {
  'shared-network': {
    services: {
      app: { network_mode: 'service:vpn', command: 'serve app 81' },
      vpn: { command: 'serve vpn' },
      client: {},
    },
    edit: `echo 'services: { vpn: { environment: [A=1] } }' >compose.override.yaml`,
    probes: { app: 'ask 127.0.0.1 vpn', client: 'ask vpn:81' },
    shows: ['app ask 127.0.0.1=vpn', 'client ask vpn:81=app'],
  },
  'network-of-container': {
    services: {
      app: { network_mode: 'container:tunnel', depends_on: ['vpn'] },
      vpn: { container_name: 'tunnel', command: 'serve vpn' },
    },
    probes: { app: 'ask 127.0.0.1' },
    shows: ['app ask 127.0.0.1=vpn'],
  },
  'no-network': {
    services: { app: { network_mode: 'none' } },
    probes: { app: `echo "devices=$(ip -o -4 address | awk '{ print $2 }' | xargs)"` },
    shows: ['app devices=lo'],
  },
  'volumes-from': {
    services: {
      app: { volumes: ['data:/m'], command: sh('echo run >>/m/runs; exec serve') },
      backup: { volumes_from: ['app:ro'] },
    },
    top: { volumes: { data: {} } },
    probes: { backup: 'writable /m' },
    shows: ['backup content /m/runs=run run run run'],
    differences: [{ facts: /writable/, plan: ':ro makes the mounts read-only' }],
  },
  'ipc-and-pid': {
    services: {
      app: { ipc: 'service:db', pid: 'service:db' },
      db: { ipc: 'shareable', command: sh('echo memory >/dev/shm/db; exec serve db') },
    },
    probes: { app: `show /dev/shm; echo "pid 1=$(xargs -0 </proc/1/cmdline)"` },
    shows: ['app content /dev/shm/db=memory', 'app pid 1=/bin/sh /bin/serve db'],
  },
  hooks: {
    services: {
      app: {
        user: 'app',
        volumes: ['data:/m'],
        post_start: [
          { command: 'chown app /m', user: 'root' },
          {
            command: sh('echo $WORD $(id -u) >started'),
            working_dir: '/m',
            environment: ['WORD=hi'],
          },
        ],
        pre_stop: [{ command: sh('echo stop >/m/stopped') }],
      },
    },
    top: { volumes: { data: {} } },
    shows: ['app content /m/started=hi 2000', 'app content /m/stopped=stop'],
    differences: [{ facts: /stopped$/, after: ['edit'], plan: 'also runs before an update' }],
  },
  'host-gateway': {
    services: {
      agent: { network_mode: 'host', hostname: 'agent', command: 'serve agent 9301' },
      app: { extra_hosts: ['host.docker.internal:host-gateway'], scale: 2 },
      db: { command: 'serve db', ports: ['9302:80'] },
    },
    probes: {
      agent: 'ask 127.0.0.1:9302',
      app: 'ask host.docker.internal:9301 host.docker.internal:9302',
    },
    shows: ['app ask host.docker.internal:9301=agent | agent', 'agent ask 127.0.0.1:9302=db'],
  },
};
