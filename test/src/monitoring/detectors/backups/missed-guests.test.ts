import { expect, test } from 'vitest';
import { cardTextAsString } from '../../../../../src/core/text/card-text.ts';
import { missedGuestLines } from '../../../../../src/monitoring/detectors/backups/missed-guests.ts';

const failed = (vmid: number, error: string) => ({ vmid, name: 'db', result: 'failed', error }) as const;

test.each([
  ['a single guest is named in the title only', [failed(101, 'timeout')], ['timeout']],
  [
    'a cause that differs only in the name of the archive stands once',
    [failed(101, 'cannot open vzdump-lxc-101'), failed(102, 'cannot open vzdump-lxc-102')],
    ['101 db, 102 db: cannot open vzdump-lxc-101'],
  ],
  [
    'each other cause has its line',
    [failed(101, 'timeout'), failed(102, 'CT is locked'), failed(103, 'timeout')],
    ['101 db, 103 db: timeout', '102 db: CT is locked'],
  ],
])('%s', (_, guests, lines) => {
  expect(missedGuestLines(guests).map(cardTextAsString)).toEqual(lines);
});
