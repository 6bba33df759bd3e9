import { expect, test } from 'vitest';
import { withoutRefusedRestores } from '../../../../handlers/file/restore/obstacles.ts';
import { restoreOffers, versionOptions } from '../../../../handlers/file/restore/offers.ts';
import { silent } from '../../../support/commands/outcomes.ts';
import { asking, expectFileOutcome, mounted, PATH, type Row } from '../scenario.ts';

const show = { label: 'Show', command: 'file show', options: {} };
const replace = { label: 'Replace', options: { vmid: '103', from: 'old', overwrite: 'yes' } };
const copy = { options: { overwrite: 'no' } };
test.each<Row>([
  ['replace it or save a copy', mounted({ mountpoint: undefined }, { mountpoint: `${PATH}2` }), [show, replace, copy]],
  [
    'carry a name that is not UTF-8',
    { path: { pathBase64: 'L/8=' } },
    [show, replace, { options: { path: 'base64:L/8=' } }],
  ],
  ['restore no whole volume', mounted({ mountpoint: PATH }), [show]],
  ['never restore the root folder', { path: { path: '/' }, reader: { guestDetail: silent } }, [show]],
  ['replace no folder with a mount below it', mounted({ mountpoint: `${PATH}/data` }), [show, copy]],
])('the buttons of a version: %s', (_name, ...row) =>
  expectFileOutcome(
    asking((guest, path, context) =>
      withoutRefusedRestores([show, ...restoreOffers(versionOptions(guest, path, 'old'), false)], guest, path, context),
    ),
    ...row,
  ),
);

test('the buttons of a version: only put a deleted file back', () => {
  expect(restoreOffers({ from: 'old' }, true)).toEqual([
    { label: 'Put back', command: 'file restore', options: { from: 'old' } },
  ]);
});
