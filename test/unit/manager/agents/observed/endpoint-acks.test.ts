// Shows the endpoint acknowledgements that a manager keeps.
import { expect, test } from 'vitest';
import { EndpointAcks } from '../../../../../manager/agents/observed/endpoint-acks.ts';
import { nodeId } from '../../../../lib/manager/store-proposer.ts';

const one = nodeId('one');

test('acknowledgements only grow, until they are reset for the node', () => {
  const acks = new EndpointAcks();
  expect(acks.version(one)).toBe(0);
  acks.acknowledge(one, 7);
  acks.acknowledge(one, 5);
  expect(acks.version(one)).toBe(7);
  acks.forget(one);
  expect(acks.version(one)).toBe(0);
});
