import { expect, test } from 'vitest';
import { planMoveHome } from '../../../../handlers/node/return/move-home.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { disks, type Given, guest, hidden, off, storage, underHa } from '../../../support/commands/scenario.ts';
import { afterFailover } from './failed-over.ts';

async function plan(...given: Given[]) {
  const { context, way } = await afterFailover(...given);
  return planMoveHome({ vmid: 103, to: 'ovh1' }, 'ovh2', way, context);
}

test('a move home says how much room it takes', async () => {
  const { step, bytesByStorage } = await plan();
  expect([step?.name, bytesByStorage?.get('local-zfs')]).toEqual(['move-103', 8 * GIB]);
});

const withBindMount = disks(103, { rootfs: 'local-zfs:subvol-103-disk-0,size=8G', mp0: '/srv/media,mp=/media' });

// biome-ignore format: this is a table
test.each<[string, RegExp, true | undefined, ...Given[]]>([
  ['is back', /back already/, undefined, guest(103, { node: 'ovh2' })],
  ['was moved on', /somebody moved it/, undefined, guest(103, { node: 'ovh4' })],
  ['is being moved', /being moved/, undefined, underHa(103, { crmState: 'migrate' })],
  ['is on a node that is off', /unreachable/, true, off('ovh1')],
  ['is locked', /working on it \(backup\)/, true, guest(103, { lock: 'backup' })],
  ['does not fit', /free space on ovh2/, true, storage('local-zfs', { free: GIB })],
  ['is hidden and locked', /not returned/, true, hidden(103), guest(103, { lock: 'backup' })],
  ['has a bind mount, which takes root', /pct shutdown 103 && pct set 103 --mp0 \S*\/srv\/media.*shared=1\S* && pct migrate 103 ovh2/, true, withBindMount],
])('a guest stays that %s', async (_, why, isStuck, ...given) => {
  const move = await plan(...given);
  expect([move.step, move.isStuck, `${move.fact.value}${move.fact.rootLine?.line ?? ''}`]).toEqual([undefined, isStuck, expect.stringMatching(why)]);
});
