import { expect, test } from 'vitest';
import { withDisksAtHome } from '../../../../handlers/guest/restore/disks-at-home.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { restoreStep } from '../../../../src/core/operations/guest/restore.ts';
import { parseArchivedConfig } from '../../../../src/core/pve/archived-guest.ts';
import type { SetAside } from '../../../../src/core/store/set-aside.ts';
import {
  answering,
  around,
  contextOf,
  failure,
  type Given,
  scenarioWith,
  ssh,
  storage,
} from '../../../support/commands/scenario.ts';
import { keeping, setAside } from '../../../support/commands/set-aside.ts';

const VM = { node: 'ovh2', type: 'qemu', vmid: 310, name: 'media' } as const;
const [SYSTEM, DATA] = ['local-zfs:vm-310-disk-0', 'local-zfs:vm-310-disk-1'];
const NET = 'virtio=BC:24:11:00:03:10,bridge=vmbr0';
const LINE = `${DATA},backup=0,serial=data,size=100G`;
const AWAY = setAside({ ...VM, volumes: [SYSTEM, DATA], isNumberHeld: true, mayGoHome: false });

const archive = (more = 'onboot: 1\n') =>
  answering({ backupGuest: async () => parseArchivedConfig(`net0: ${NET}\nscsi0: ${SYSTEM},size=8G\n${more}`) });
const keptConfig = (net0 = NET) => {
  const config = { net0, onboot: '1', scsi0: SYSTEM, scsi1: LINE };
  return ssh({ lostGuest: async () => ({ kept: [{ digest: AWAY.digest, config }] }) as never });
};
const noSsh = ssh({ lostGuest: async () => failure() });
const listing = (...volids: string[]) => answering({ disksOf: async () => volids });

async function comeHome(aside: SetAside | undefined, ...given: Given[]) {
  const kept = around({ kept: keeping(aside ? [aside] : [], 0, { unsaved: [DATA] }) });
  const context = contextOf(scenarioWith(kept, archive(), keptConfig(), listing(SYSTEM, DATA), ...given));
  const intent = { node: 'ovh2', backup: 'b', start: true };
  const plan = { intent, steps: [restoreStep(VM, 'b', {}), startStep(VM)] };
  return withDisksAtHome(plan as never, VM as never, aside, context);
}

const ATTACHED = 'restore attach-scsi1 start';

// biome-ignore format: this is a table
test.each<[string, string, RegExp, SetAside | undefined, ...Given[]]>([
  ['gets its disk back', ATTACHED, /^$/, AWAY],
  ['gets it back after root has set its config aside', ATTACHED, /^$/, undefined],
  ['does not get the disk of another guest with its number', 'restore start', /^$/, undefined, keptConfig('virtio=BC:24:11:00:09:09')],
  ['starts if that disk was deleted', 'restore start', /^$/, AWAY, listing(SYSTEM)],
  ['stays off if its kept config cannot be read', 'restore', /lacks .*disk-1.* ago.*button/, AWAY, noSsh],
  ['stays off if only a backup names the disk', 'restore', /lacks .*disk-1/, undefined, noSsh, archive(`scsi1: ${LINE}\n`)],
  ['stays off if another disk has taken its place', 'restore', /button/, AWAY, archive('scsi1: tank:vm-310-disk-1,size=1G\n')],
  ['stays off if the storage of the disk does not answer', 'restore', /does not answer/, AWAY, storage('local-zfs', { active: false })],
  ['stays off if the disk lies on another node', 'restore', /node:ovh3/, { ...AWAY, node: 'ovh3' }],
])('a VM that comes home %s', async (_, names, danger, aside, ...given) => {
  const { risks = [], steps } = await comeHome(aside, ...given);
  expect([steps.map(({ name }) => name).join(' '), risks.map(({ says }) => says).join()]).toEqual([names, expect.stringMatching(danger)]);
});

test('the disk gets its whole setting, and the plan says how old its data is', async () => {
  const { observations, steps } = await comeHome(AWAY);
  expect(JSON.stringify(steps[1]?.call)).toContain(LINE);
  expect(observations).toMatchObject([{ label: 'Data on scsi1', value: expect.stringMatching(/ ago$/) }]);
});

test.each<[string, number | undefined, ...Given[]]>([
  ['is left as the backup has it', undefined],
  ['is switched on again with the disk', 1, archive('')],
  ['is switched off without the disk', 0, noSsh],
])('its start at boot %s', async (_, onboot, ...given) => {
  const [restore] = (await comeHome(AWAY, ...given)).steps;
  expect((restore?.call as { params: Record<string, unknown> } | undefined)?.params['onboot']).toBe(onboot);
});
