import { expect, test } from 'vitest';
import { MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { memoryOf } from '../../../../../src/monitoring/all-detectors/detector-list.ts';
import { haDetector } from '../../../../../src/monitoring/detectors/ha/index.ts';
import { jobOf, NINE, Node } from './replicating-node.ts';

test('the disabled job of a guest under HA takes the tick away', () => {
  const node = new Node();
  node.looks([jobOf(100, { disable: 1 })], NINE);
  node.sees(
    '/cluster/resources',
    [{ type: 'lxc', vmid: 100, node: 'ovh2', status: 'running', hastate: 'started' }],
    NINE,
  );
  expect(node.states(NINE)).toEqual(['unknown']);
});

test('a job that an outage has left disabled is bad, and one that is paused later is not', () => {
  const node = new Node();
  node.looks([jobOf(100, { disable: 1 })], NINE);
  memoryOf(node.memory.parts, haDetector).disabledByOutage = { '100-0': 'ovh2' };
  node.looks([jobOf(100, { disable: 1 })], NINE + MINUTE);
  expect(node.states(NINE + MINUTE)).toEqual(['bad']);
  node.looks([jobOf(100)], NINE + 2 * MINUTE);
  node.looks([jobOf(100, { disable: 1 })], NINE + 3 * MINUTE);
  expect(node.states(NINE + 3 * MINUTE)).toEqual([]);
});

test('a replica is unknown until its node has reported it, and when that is long ago; a disabled job promises nothing', () => {
  const node = new Node();
  expect(node.states(NINE)).toEqual(['unknown']);
  node.looks([jobOf(100, { disable: 1 })], NINE);
  expect(node.states(NINE)).toEqual([]);
  node.sees('/cluster/replication', [jobOf(100, { disable: 1 }), jobOf(103)], NINE);
  expect(node.states(NINE)).toEqual(['unknown']);
  node.looks([jobOf(100, { disable: 1 }), jobOf(103)], NINE);
  expect(node.states(NINE)).toEqual(['good']);
  node.sees('/cluster/resources', [{ type: 'lxc', vmid: 103, node: 'ovh2', status: 'running' }], NINE + 11 * MINUTE);
  expect(node.states(NINE + 11 * MINUTE)).toEqual(['unknown']);
});
