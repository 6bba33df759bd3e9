import { expect, test } from 'vitest';
import { withoutRefusedRestores } from '../../../../handlers/file/restore/obstacles.ts';
import { restoreOffers, versionOptions } from '../../../../handlers/file/restore/offers.ts';
import type { CardWithOffers } from '../../../../src/core/commands/command.ts';
import { type Around, answerOf } from '../../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { filesOn, fileVersion } from '../../../support/commands/fake-files.ts';
import { fakeNodes } from '../../../support/commands/fake-nodes.ts';
import { CONF, files, withBackups } from '../../../support/commands/nginx-conf.ts';
import { silent } from '../../../support/commands/outcomes.ts';
import { asking, expectFileOutcome, LIVE, mounted, old, PATH, type Row } from '../scenario.ts';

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

test('the only button that restores a deleted file is Put back', () => {
  expect(restoreOffers({ from: 'old' }, true)).toEqual([
    { label: 'Put back', command: 'file restore', options: { from: 'old' } },
  ]);
});

test('the two newest older versions have Compare, Replace and Save a copy, for those who may', async () => {
  const offers = async (around: Around = {}, world = withBackups()) => {
    const card: CardWithOffers = await answerOf('file versions', { vmid: '103', path: CONF }, world, {
      nodes: filesOn(files),
      ...around,
    });
    return card.offers;
  };
  const labels = async (around?: Around, world?: FakeWorld) => (await offers(around, world))?.map(({ label }) => label);
  expect(await labels()).toEqual([
    'Compare older 1',
    'Replace with older 1',
    'Save a copy of older 1',
    'Compare older 2',
    'Replace with older 2',
    'Save a copy of older 2',
  ]);
  expect((await offers())?.filter(({ isInDetails }) => !isInDetails)).toEqual((await offers())?.slice(0, 3));
  expect((await offers())?.[4]).toMatchObject({
    command: 'file restore',
    options: { vmid: '103', path: CONF, from: 'ovh3:gone', overwrite: 'yes' },
  });
  expect(await labels({ may: () => false })).toEqual([
    'Replace with older 1',
    'Save a copy of older 1',
    'Replace with older 2',
    'Save a copy of older 2',
  ]);
  expect(await labels({ menu: [] })).toEqual(['Compare older 1', 'Compare older 2']);
  const three = [1, 2, 3].map((n) => fileVersion(`s${n}`, n, `text ${n}`));
  expect(await labels({ nodes: filesOn({ versions: { ovh1: [LIVE, ...three] } }) })).toEqual(await labels());
  const oneOlder = filesOn({ versions: { ovh1: [LIVE, old()] } });
  expect(await labels({ nodes: oneOlder }, { ...fourNodes(), backups: [] })).toContain('Show difference');
  // Without access to its node nothing can be put back.
  expect(await labels({ nodes: fakeNodes([]) })).toEqual([]);
});
