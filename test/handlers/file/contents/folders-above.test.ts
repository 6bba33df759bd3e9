import { expect, test } from 'vitest';
import { whyNotOpenToAll } from '../../../../handlers/file/contents/folders-above.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import { filesOn, folderVersion } from '../../../support/commands/fake-files.ts';
import { fakeNodes } from '../../../support/commands/fake-nodes.ts';

const guest = { vmid: 103, node: 'ovh1' } as Guest;
const path = { path: '/srv/app/settings' };
const [open, closed] = [[folderVersion('0755')], [folderVersion('0750')]];
const closedBefore = [...open, folderVersion('0700', 'monday')];

// biome-ignore format: this is a table
test.each([
  ['open folders', open, open, 'live', undefined],
  ['a folder that all may enter but not list', open, [folderVersion('0711')], 'live', undefined],
  ['a folder that all may list but not enter', open, [folderVersion('0744')], 'live', '/srv/app is not open to all accounts'],
  ['two closed folders', closed, closed, 'live', '/srv is not open to all accounts'],
  ['a missing folder in a closed one', closed, [], 'live', '/srv is not open to all accounts'],
  ['a missing folder', open, [], 'live', '/srv/app was not found'],
  ['a link', open, [{ ...folderVersion('0777'), type: 'symlink' }], 'live', '/srv/app is a symbolic link'],
  ['a folder that was closed in that snapshot', open, closedBefore, 'monday', '/srv/app is not open to all accounts'],
  ['a folder that was closed in another snapshot', open, closedBefore, 'tuesday', undefined],
  ['all versions of a folder that was closed once', open, closedBefore, undefined, '/srv/app is not open to all accounts'],
  ['a deleted folder that was open', open, [folderVersion('0755', 'monday')], 'pbs', undefined],
])('the way to a file is judged for %s', async (_name, outer, inner, from, why) => {
  const nodes = filesOn({ versions: { ovh1: [] }, folders: { '/srv': outer, '/srv/app': inner } });
  expect(await whyNotOpenToAll(guest, path, from, { nodes })).toBe(why);
});

test('a folder that cannot be read is not taken as open', async () => {
  expect(await whyNotOpenToAll(guest, path, 'live', { nodes: fakeNodes([]) })).toMatch(/^The mode of \/srv is unknown/);
});
