import { expect, test } from 'vitest';
import type { SetAside } from '../../../src/core/store/set-aside.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { fourNodes, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { keeping, OLD_DISK, setAside } from '../../support/commands/set-aside.ts';
import { wordsOf } from '../guest/recover/lost-guest.ts';

const PRESENT = 'local-zfs:subvol-103-disk-0';

// biome-ignore format: this is a table
test.each<[string, string, Record<string, string>, Partial<SetAside>, boolean]>([
  ['ignored, and an old disk has the name of its own', 'ignored', { state: 'started' }, {}, true],
  ['ignored, and is to be kept stopped by HA', 'ignored', { state: 'stopped' }, {}, true],
  ['ignored, and only its failback changes', 'ignored', { failback: 'no' }, {}, false],
  ['ignored, and the old disk has another name', 'ignored', { state: 'started' }, { volumes: [OLD_DISK] }, false],
  ['ignored, and the old disk is gone', 'ignored', { state: 'started' }, { node: 'ovh4' }, false],
  ['managed already', 'started', { state: 'stopped' }, {}, false],
])('a guest that is %s', async (_, requested, options, record, isRefused) => {
  const world = fourNodes();
  world.permissions['/']?.push('Sys.Console');
  world.services = [{ sid: 'ct:103', node: 'ovh1', state: requested, requested }];
  Object.assign(world, { disksOn: { 103: ['ovh1', 'ovh2', 'ovh3'] }, strays: { 103: [OLD_DISK] } });
  const kept = keeping([setAside({ volumes: [PRESENT], ...record })]);
  const outcome = await wordsOf(planOf('ha set', { vmid: '103', ...options }, world, { kept }).then(() => 'planned'));
  expect(outcome).toContain(isRefused ? 'HA would start it from that old data' : 'planned');
});

test('a node that is off may still keep the old disk, so HA does not get the guest either', async () => {
  const world = fourNodes();
  world.permissions['/']?.push('Sys.Console');
  world.services = [{ sid: 'ct:103', node: 'ovh1', state: 'ignored', requested: 'ignored' }];
  withNodesOff(world, 'ovh2');
  const kept = keeping([setAside({ volumes: [PRESENT] })]);
  const outcome = await wordsOf(
    planOf('ha set', { vmid: '103', state: 'started' }, world, { kept }).then(() => 'planned'),
  );
  expect(outcome).toContain('HA would start it from that old data');
});
