import { expect, test } from 'vitest';
import type { GuestLookup } from '../../../../src/core/cluster/guest-lookup.ts';
import { replaceStep } from '../../../../src/core/operations/guest/restore.ts';
import type { GuestAtEnd } from '../../../../src/core/plans/request.ts';
import { lookAtReplacedGuest } from '../../../../src/runs/sequence/replaced-guest.ts';
import type { RunJournal } from '../../../../src/runs/steps/journal.ts';
import { failure, planWith } from '../../../support/commands/scenario.ts';

const plan = planWith({ steps: [replaceStep({ node: 'ovh1', type: 'qemu', vmid: 200, name: 'win' }, 'x', 'MAC', {})] });
const withDrive = (line: string) => new Map([['scsi0', { now: line }]]);
const seen = (parts: object) => async () => ({
  status: 'stopped',
  identity: 'MAC',
  settings: withDrive('tank:vm-200-disk-0'),
  ...parts,
});

// biome-ignore format: this is a table
test.each<[GuestAtEnd | undefined, string, () => Promise<unknown>, sent: number]>([
  ['stopped', 'is off', seen({}), 0],
  ['running', 'runs', seen({ status: 'running' }), 0],
  ['running', 'is paused', seen({ status: 'paused' }), 0],
  ['locked', 'has a lock', seen({ lock: 'create', settings: new Map() }), 1],
  ['no-disks', 'has only a CD drive', seen({ settings: withDrive('none,media=cdrom') }), 1],
  ['gone', 'is not found', async () => undefined, 1],
  ['another', 'has another network card before the restore', seen({ identity: 'NEW' }), 0],
  ['stopped', 'has the network card of its backup', seen({ identity: 'NEW' }), 1],
  [undefined, 'has an unknown state', seen({ status: 'unknown' }), 1],
  [undefined, 'cannot be read', async () => failure(), 1],
])('the end of an overwrite records %s for a guest that %s', async (expected, _, find, sent) => {
  const journal = { hasBegun: () => true, row: () => ({ sent }) } as unknown as RunJournal;
  expect(await lookAtReplacedGuest(plan, journal, { find } as unknown as GuestLookup)).toBe(expected);
});
