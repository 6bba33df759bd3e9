import { expect, test } from 'vitest';
import { guestsNotRecovered, refusalTitleFor } from '../../../../handlers/checks/changes/guests.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import { recover, start } from '../sample-changes.ts';

const guest = { vmid: 103, type: 'lxc', node: 'ovh1' } as Guest;

test.each([
  [103, 'Not done'],
  [110, 'Not done, because of CT 103'],
  [undefined, 'Not done, because of CT 103'],
])('a plan about the guest %s that CT 103 keeps from running is called "%s"', (vmid, title) => {
  const context = { what: 'Not done', label: () => 'CT 103', plan: { target: { vmid } } } as unknown as CheckContext;
  expect(refusalTitleFor(guest, context)).toBe(title);
});

test('only the guest that a plan recovers is left out as recovered', () => {
  const starts = [start(), start({ vmid: 110 })];
  const context = { changes: [recover(), ...starts], guest: (vmid: number) => ({ vmid }) };
  expect(guestsNotRecovered(starts as never, context as unknown as CheckContext)).toEqual([{ vmid: 110 }]);
});
