// From endpoint sets to the ports that the proxy listens on: what is served, what is refused and why.
import { describe, expect, it } from 'vitest';
import { newEndpoint, newEndpointSet, type EndpointSet } from '../../../../proto/gen/dispatcher.ts';
import { newPortConfig, PortProtocol, PublishMode } from '../../../../proto/gen/specs.ts';
import { planProxyPorts, publishesPorts } from '../../../../worker/dataplane/port-plan.ts';

function webSet(fields: Partial<EndpointSet> = {}): EndpointSet {
  return newEndpointSet({
    serviceId: 'web',
    ports: [newPortConfig({ publishedPort: 8080, targetPort: 80 })],
    endpoints: [
      newEndpoint({ taskId: 'b', address: '10.0.0.3' }),
      newEndpoint({ taskId: 'a', address: '10.0.0.2' }),
    ],
    ...fields,
  });
}

describe('planProxyPorts', () => {
  it('opens each published port with the service’s tasks behind it', () => {
    expect(planProxyPorts([webSet()])).toEqual({
      ports: [
        {
          port: 8080,
          protocol: 'tcp',
          addresses: [],
          serviceId: 'web',
          serviceName: '',
          options: { proxy: false, proxyProtocol: 0, clientAffinity: false },
          targets: [
            { taskId: 'a', nodeId: '', address: '10.0.0.2', port: 80 },
            { taskId: 'b', nodeId: '', address: '10.0.0.3', port: 80 },
          ],
        },
      ],
      failures: [],
    });
  });

  it('keeps a port open whose service has no task that runs', () => {
    const plan = planProxyPorts([webSet({ endpoints: [] })]);
    expect(plan.ports.map(({ port, targets }) => ({ port, targets }))).toEqual([
      { port: 8080, targets: [] },
    ]);
  });

  it('leaves alone ports in host mode and ports without a number', () => {
    const ports = [
      newPortConfig({ publishedPort: 80, targetPort: 80, publishMode: PublishMode.host }),
      newPortConfig({ publishedPort: 0, targetPort: 80 }),
    ];
    expect(planProxyPorts([webSet({ ports })])).toEqual({ ports: [], failures: [] });
  });

  it('serves one number for tcp and udp, and says that sctp is not supported', () => {
    const ports = [PortProtocol.udp, PortProtocol.tcp, PortProtocol.sctp].map((protocol) =>
      newPortConfig({ publishedPort: 53, targetPort: 53, protocol }),
    );
    const plan = planProxyPorts([webSet({ ports })]);
    expect(plan.ports.map(({ protocol }) => protocol)).toEqual(['tcp', 'udp']);
    expect(plan.failures).toEqual([
      {
        port: 53,
        protocol: 'sctp',
        error: 'sctp is not supported in ingress mode: publish the port with mode=host',
        errno: '',
      },
    ]);
  });

  it('refuses ports beyond 65535', () => {
    const ports = [
      newPortConfig({ publishedPort: 70_000, targetPort: 80 }),
      newPortConfig({ publishedPort: 80, targetPort: 0 }),
    ];
    expect(planProxyPorts([webSet({ ports })]).failures.map(({ error }) => error)).toEqual([
      'target port is out of range',
      'published port is out of range',
    ]);
  });

  it('gives a port that two services ask for to one of them, whatever the order', () => {
    const rival = webSet({ serviceId: 'api' });
    for (const sets of [
      [webSet(), rival],
      [rival, webSet()],
    ]) {
      const plan = planProxyPorts(sets);
      expect(plan.ports.map(({ serviceId }) => serviceId)).toEqual(['api']);
      expect(plan.failures).toEqual([
        { port: 8080, protocol: 'tcp', error: 'port is published by another service', errno: '' },
      ]);
    }
  });

  it('passes over endpoints without an address, and a task named twice', () => {
    const endpoints = [
      newEndpoint({ taskId: 'a' }),
      newEndpoint({ taskId: 'b', address: '10.0.0.3' }),
      newEndpoint({ taskId: 'b', address: '10.0.0.4' }),
    ];
    expect(planProxyPorts([webSet({ endpoints })]).ports[0]?.targets).toEqual([
      { taskId: 'b', nodeId: '', address: '10.0.0.3', port: 80 },
    ]);
  });
});

describe('publishesPorts', () => {
  it('is false without sets and for sets that the proxy has nothing to do for', () => {
    expect(publishesPorts([])).toBe(false);
    expect(publishesPorts([webSet({ ports: [] })])).toBe(false);
    expect(publishesPorts([webSet()])).toBe(true);
  });
});
