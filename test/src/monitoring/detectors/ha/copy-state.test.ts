import { expect, test } from 'vitest';
import { noteFateOfCopy } from '../../../../../src/monitoring/detectors/ha/copy-state.ts';
import type { EndangeredJob, HaContext } from '../../../../../src/monitoring/detectors/ha/memory.ts';

/** The list of guests has 103 on ovh2, which is back. */
function fateOf(known: object, ovh3 = {}) {
  const memory = { nodes: { ovh2: {}, ovh3 }, services: {}, replicas: {}, jobs: { '103-0': { disabled: true } } };
  const context = { memory, at: 1000, world: { guests: { 103: { node: 'ovh2' } } } } as unknown as HaContext;
  const job: EndangeredJob = { vmid: 103, since: 0, ...known };
  noteFateOfCopy(context, { node: 'ovh2', id: '103-0', job });
  return job.fate;
}

test('a list of guests from before the recovery does not make the lost changes count as overwritten', () => {
  expect(fateOf({})).toBeUndefined();
  expect(fateOf({ run: { source: 'ovh3' } })).toBeUndefined();
});

test('a guest has come home if it was seen elsewhere, or its old node reports its job', () => {
  expect(fateOf({ host: 'ovh3' })).toBe('overwritten');
  expect(fateOf({ run: { source: 'ovh2' } })).toBe('overwritten');
});

test('how a guest came home is unknown only if its last node has just rejoined', () => {
  expect(fateOf({ host: 'ovh3' }, { backAt: 990 })).toBe('unseen-return');
  expect(fateOf({ host: 'ovh3' }, { backAt: 900 })).toBe('overwritten');
});
