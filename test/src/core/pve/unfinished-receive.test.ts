import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import {
  endReceiveLine,
  showRollbacksLine,
  uncheckedReceiveLines,
} from '../../../../src/core/pve/unfinished-receive.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { splitAtBreaks } from '../../../../src/messages/command-prefix.ts';

test.each([
  ['zfs rollback -r -- rpool/data/vm-102-disk-1@__replicate_102-0_1798861568__', true],
  ['zfs recv -F -x encryption -- rpool/data/subvol-102-disk-0', true],
  ['zfs recv -F -- rpool/data/subvol-1020-disk-0', false],
  ['zfs snapshot rpool/data/vm-102-disk-1@daily', false],
])('the check of the disks of 102 shows "%s": %s', (entry, isShown) => {
  const script = `zpool() { echo '2027-01-02.04:03:00 ${entry}'; }; ${showRollbacksLine(102)}`;
  expect(spawnSync('sh', ['-c', script], { encoding: 'utf8' }).stdout.includes(entry)).toBe(isShown);
});

test('guests on two nodes get one warning, and each node gets the line for its own guests', () => {
  const lines = uncheckedReceiveLines([
    { vmid: 103, to: 'ovh3' },
    { vmid: 104, to: 'ovh4' },
  ]);
  expect(lines.flatMap(splitAtBreaks).map(cardTextAsString)).toEqual([
    expect.stringMatching(/^Not checked: .* on ovh3 or ovh4 .* as root there:$/),
    `ovh3: ${endReceiveLine([103])}`,
    `ovh4: ${endReceiveLine([104])}`,
  ]);
});
