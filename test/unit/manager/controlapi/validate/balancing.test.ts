// Shows what the `shoal.lb.*` labels mean and which of them are refused.
import { expect, test } from 'vitest';
import { checkLabels } from '../../../../../manager/controlapi/validate/labels.ts';
import { balancingOf } from '../../../../../manager/specs/ports/balancing-labels.ts';
import { newServiceSpec } from '../../../../../proto/gen/specs.ts';

const spec = (labels) =>
  newServiceSpec({
    labels: new Map(Object.entries(labels).map(([name, value]) => [`shoal.lb.${name}`, value])),
  });

test.each([
  [{}, undefined],
  [{ afinity: 'client-ip' }, undefined],
  [{ mode: 'kernel', affinity: 'none' }, undefined],
  [{ mode: ' Proxy\r' }, { proxy: true, proxyProtocol: 0, clientAffinity: false }],
  [{ 'proxy-protocol': 'v1' }, { proxy: true, proxyProtocol: 1, clientAffinity: false }],
  [{ 'proxy-protocol': 'v2' }, { proxy: true, proxyProtocol: 2, clientAffinity: false }],
  [{ affinity: 'client-ip' }, { proxy: false, proxyProtocol: 0, clientAffinity: true }],
])('the labels %j are accepted and mean %j', (labels, balancing) => {
  checkLabels(spec(labels), undefined);
  expect(balancingOf(spec(labels).labels)).toEqual(balancing);
});

test.each([
  [{ mode: 'ipvs' }, 'invalid value "ipvs" for label shoal.lb.mode: must be kernel or proxy'],
  [{ 'proxy-protocol': '' }, 'for label shoal.lb.proxy-protocol: must be v1 or v2'],
  [{ affinity: 'cookie' }, 'for label shoal.lb.affinity: must be client-ip or none'],
  [{ mode: 'kernel', 'proxy-protocol': 'v2' }, 'cannot be used with shoal.lb.mode=kernel'],
])('the labels %j are refused, unless the service has them already', (labels, message) => {
  expect(() => checkLabels(spec(labels), spec({}))).toThrow(message);
  checkLabels(spec(labels), spec(labels));
  expect(balancingOf(spec(labels).labels)).toBeUndefined();
});
