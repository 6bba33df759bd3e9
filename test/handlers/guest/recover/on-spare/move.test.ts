import { expect, test } from 'vitest';
import { askSpareAboutMove, type PlannedMove } from '../../../../../handlers/guest/recover/on-spare/move.ts';
import { parseArchivedConfig } from '../../../../../src/core/pve/archived-guest.ts';
import { GIB } from '../../../../support/commands/fake-cluster-reader.ts';
import { contextOf, type Given, guest, noBridge, scenarioWith } from '../../../../support/commands/scenario.ts';
import { AT_HOME, BACKUP, CONTAINER } from './lost-host.ts';

const having = (lines: string) => ({ present: parseArchivedConfig(`${CONTAINER}${lines}\n`) });
const UNSAVED = 'mp0: local-zfs:subvol-150-disk-1,mp=/srv,size=8G';

// biome-ignore format: this is a table
test.each<[string, RegExp, Partial<PlannedMove>, ...Given[]]>([
  ['it fits, and was never backed up', /^$/, {}],
  ['the spare lacks its bridge', /vmbr0/, {}, noBridge('ovh1')],
  ['another guest has its number', /has its number/, {}, guest(150)],
  ['its twin has', /^$/, { hasTwin: true }, guest(150)],
  ['its last backup is larger than the free space', /It needs/, { lastBackup: { ...BACKUP, size: 9000 * GIB } }],
  ['a disk stays behind', /^$/, having(UNSAVED)],
  ['a harmless raw line stays behind', /^$/, having('lxc.cap.drop: sys_time')],
  ['it has a bind mount', /only root/, having('mp1: /srv/data,mp=/data')],
  ['it has one beside a disk that stays behind', /only root/, having(`${UNSAVED}\nmp1: /srv/data,mp=/data`)],
])('what keeps a guest from moving if %s', async (_, why, more, ...given) => {
  const move = { guest: AT_HOME, ...having(''), lastBackup: undefined, nodes: ['ovh1'], hasTwin: false, ...more };
  const { refusal } = await askSpareAboutMove(move, contextOf(scenarioWith(...given)).everything);
  expect(refusal?.why ?? '').toMatch(why);
});
