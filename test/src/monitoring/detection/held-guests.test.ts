import { expect, test } from 'vitest';
import type { Observation } from '../../../../src/core/alerts/news.ts';
import type { GuestBackup } from '../../../../src/core/pve/vzdump-log.ts';
import { withHeldGuests, withoutHeldGuests } from '../../../../src/monitoring/detection/held-guests.ts';
import { blankWorldMemory } from '../../../../src/monitoring/detection/world.ts';

const KNOWN = { vmid: 101, type: 'qemu', name: 'erp', node: 'pve2', status: 'unknown', pool: 'prod' } as const;
const AS_BEFORE = { ...KNOWN, tags: 'a;b' };
const NODE = { type: 'node', node: 'pve1' };
const RESTORED = { vmid: 101, node: 'pve1', name: 'erp', status: 'stopped' };

// biome-ignore format: this is a table
test.each([
  ['a guest whose number is free is listed as before', [], AS_BEFORE, undefined],
  ['so is one that a restore has locked', [{ ...RESTORED, lock: 'create' }], AS_BEFORE, undefined],
  ['and one that it has left without a name', [{ ...RESTORED, name: 'VM 101' }], AS_BEFORE, undefined],
  ['a restored guest is listed where it is', [RESTORED], RESTORED, undefined],
  ['a guest that is missing after its restore is gone', [], undefined, 5],
])('%s', (_, rows, expected, releasedAt) => {
  const world = { ...blankWorldMemory(), guests: { 101: { ...KNOWN, tags: ['a', 'b'] } }, held: { 101: { node: 'pve2', releasedAt } } };
  const answer = { endpoint: '/cluster/resources', data: [NODE, ...rows] } as Observation;
  expect(withHeldGuests(world, answer).data).toEqual(expected ? [NODE, expected] : [NODE]);
});

const backup = (vmid: number, error?: string) => ({ vmid, result: error ? 'failed' : 'ok', error }) as GuestBackup;
const MISSING = backup(101, "unable to find VM '101'");
const START = 100;

// biome-ignore format: this is a table
test.each([
  ['a job that has missed only a held guest has succeeded', [backup(100), MISSING], undefined, { vmids: [100], exit: 'OK' }],
  ['also where the restore had locked it', [backup(100), backup(101, 'CT is locked (create)')], undefined, { vmids: [100], exit: 'OK' }],
  ['also where the restore ended during the job', [backup(100), MISSING], START + 1, { vmids: [100], exit: 'OK' }],
  ['a run of nothing else is no news', [MISSING], undefined, undefined],
  ['the failure of another guest stays', [backup(100, 'no space'), MISSING], undefined, { vmids: [100], exit: 'job errors' }],
  ['another failure of the held guest stays', [backup(101, 'no space')], undefined, { vmids: [101], exit: 'job errors' }],
  ['a guest that is missing after its restore fails the job', [MISSING], START - 1, { vmids: [101], exit: 'job errors' }],
])('%s', (_, guests, releasedAt, expected) => {
  const left = withoutHeldGuests({ guests, errors: [] }, 'job errors', START, { held: { 101: { node: 'pve2', releasedAt } } });
  expect(left && { vmids: left.log.guests.map(({ vmid }) => vmid), exit: left.exit }).toEqual(expected);
});
