import { expect, test } from 'vitest';
import { guestsFrom } from '../../../../adapters/proxmox/guests.ts';
import { ResourcesAnswer } from '../../../../src/core/pve/answers/for-commands.ts';
import { remainingGuests } from '../../../../src/core/pve/remaining-guests.ts';

test('a stopped guest in an unknown state of HA keeps its node from counting as empty', () => {
  const guests = guestsFrom(
    ResourcesAnswer.parse([
      { type: 'node', node: 'ovh1', status: 'online' },
      { type: 'lxc', vmid: 103, node: 'ovh1', status: 'stopped' },
    ]),
  );
  const remaining = (crmState: string) =>
    remainingGuests(guests, [{ sid: 'ct:103', node: 'ovh1', requested: 'stopped', crmState }]);
  expect(remaining('stopped')).toEqual([]);
  expect(remaining('handover')).toMatchObject([{ because: 'ha-unknown' }]);
});
