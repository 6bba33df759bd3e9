import { expect, test } from 'vitest';
import { offersForWaitingGuests } from '../../../../handlers/guest/recover/waiting-guests.ts';
import type { FakeWorld } from '../../../support/commands/fake-cluster-reader.ts';
import { recovering } from './lost-guest.ts';

test.each([
  [117, [118], -1],
  [103, undefined, undefined],
])('if %i serves a storage, the guests %j may wait for 117', async (vmid, mayWait, startOrder) => {
  const arrange = (world: FakeWorld) => {
    world.guests.push({ vmid: 118, name: 'git', node: 'ovh2' });
    world.storageServers = [
      { storage: 'pbs', host: 'a', node: 'ovh2', guest: { vmid, type: 'lxc', name: 'a', status: 'unknown' } },
    ];
  };
  const { intent, recovery } = await recovering({ arrange });
  expect([Reflect.get(intent, 'mayWait'), recovery?.startOrder]).toEqual([mayWait, startOrder]);
});

const planOf = (vmid: number, intent: object) =>
  ({ target: { id: String(vmid), vmid }, intent: { from: 'ovh2', ...intent } }) as never;

// biome-ignore format: this is a table
test.each<[string, object, object[]]>([
  ['offers the node again', { mayWait: [118, 119] }, [{ vmid: 'ovh2' }]],
  ['asks again what somebody sees', { mayWait: [119], seenAt: 1 }, [{ vmid: 'ovh2', seen: '' }]],
  ['offers the node whose pool has failed', { mayWait: [119], from: 'ovh2 or ovh3', noDisksOn: 'ovh2' }, [{ vmid: 'ovh2' }]],
  ['offers nothing if all are back', { mayWait: [118] }, []],
  ['offers nothing while it stays off', { mayWait: [119], lacks: ['mp0'] }, []],
])('the result of a server %s', (_, intent, expected) => {
  expect(offersForWaitingGuests([planOf(117, intent), planOf(118, {})]).map(({ options }) => options)).toEqual(expected);
});
