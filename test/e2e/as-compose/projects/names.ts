/** Host names, DNS names and networks. */
import { override, type Projects } from '../project.ts';
import { newContainer } from './lifecycle.ts';

export const names: Projects = {
  aliases: {
    services: {
      db: {
        command: 'serve db',
        container_name: 'the_db',
        hostname: 'primary',
        networks: { default: { aliases: ['db.test'] } },
      },
      app: { command: 'serve app', links: ['db:linked'] },
    },
    probes: {
      app: 'ask db DB the_db primary db.test linked db.aliases_default',
      db: 'ask app aliases-app-1 db',
    },
    shows: ['app ask linked=db', 'app ask the_db=db', 'db ask aliases-app-1=app'],
    // A link restarts its service when the target changes.
    differences: [newContainer],
  },
  'own-name': {
    services: { app: { command: 'serve app' } },
    probes: {
      app: `echo "self=$(ask $(hostname) | cut -d= -f2)"
        address=$(nslookup -type=a app. | awk '/^Address: /{ print $2 }')
        echo "has its address=$(ip -o address | grep -c " $address/")"`,
    },
    shows: ['app self=app', 'app has its address=1'],
  },
  'two-networks': {
    services: {
      app: { command: 'serve app', networks: ['front', 'back'] },
      proxy: { networks: ['front'] },
      db: { command: 'serve db', networks: ['back'] },
    },
    top: { networks: { front: {}, back: { internal: true } } },
    probes: { app: 'ask db', proxy: 'ask app db', db: 'ask app' },
    shows: ['app ask db=db', 'proxy ask db=', 'proxy ask app=app'],
  },
  resolver: {
    services: {
      app: {
        command: 'serve app',
        hostname: 'mail',
        domainname: 'shop.test',
        extra_hosts: ['legacy:127.0.0.9'],
        dns_search: ['shop.test'],
      },
    },
    probes: {
      app: 'ask legacy; echo "full name=$(hostname -f)"; grep ^search /etc/resolv.conf | tr " " =',
    },
    shows: ['app ask legacy=app', 'app full name=mail.shop.test', 'app search=shop.test'],
    differences: [{ facts: /full name/, plan: 'domainname: ignored' }],
  },
  replicas: {
    services: { app: {}, web: { command: 'serve web', scale: 2 } },
    edit: override({ web: { scale: 3 } }),
    probes: {
      app: `ask web replicas-web-2; echo "addresses=$(nslookup -type=a web. | grep -c '^Address: ')"`,
    },
    shows: ['app addresses=3', 'app ask replicas-web-2=web'],
    differences: [{ facts: /addresses/, plan: 'all its replicas at one address' }],
  },
  'fixed-address': {
    services: {
      db: { command: 'serve db', networks: { default: { ipv4_address: '10.77.0.50' } } },
      app: {},
    },
    top: { networks: { default: { ipam: { config: [{ subnet: '10.77.0.0/24' }] } } } },
    probes: { app: 'ask 10.77.0.50', db: 'echo "has it=$(ip -o address | grep -c 10.77.0.50/)"' },
    shows: ['app ask 10.77.0.50=db'],
    differences: [{ facts: /^db has it$/, plan: "the address is the service's VIP" }],
  },
};
