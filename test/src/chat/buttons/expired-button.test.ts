import { expect, test } from 'vitest';
import { expiredButtonFailure } from '../../../../src/chat/buttons/expired-button.ts';
import { plainFailure } from '../../../../src/core/failure.ts';

// biome-ignore format: this is a table
test.each<[string, Record<string, string>, string[] | undefined, string]>([
  ['as it is', { vmid: '101' }, undefined, 'restore vmid:101'],
  ['with its cluster', { vmid: '101' }, ['prod', 'spare'], 'restore vmid:101 cluster:spare'],
  ['without a cluster that the presser may not see', { cluster: 'spare', vmid: '101' }, ['prod'], 'restore vmid:101 cluster:…'],
  ['with a gap for what its form asks', { vmid: '101', from: '' }, undefined, 'restore vmid:101 from:…'],
  ['without a secret', { notes: 'password=hunter2hunter2' }, undefined, 'restore notes:…'],
])('an expired button names its command %s', (_, options, visible, line) => {
  const refusal = expiredButtonFailure({ cluster: 'spare', command: 'restore', options }, visible ?? [], !!visible);
  expect(plainFailure(refusal).next).toBe(`if you still want it, type {root}${line}`);
});
