import { expect, test } from 'vitest';
import { failed } from '../../../src/runs/scripted.ts';
import { type FakeWorld, job } from '../../../support/commands/fake-cluster-reader.ts';
import {
  CONTAINER,
  changeGuest,
  type Outage,
  outcomeOf,
  RESTORED,
  ROOTFS,
  recovering,
  SECONDS,
  stepOf,
  VM,
  volidOf,
} from './lost-guest.ts';

const PRIVILEGED = { ...CONTAINER, unprivileged: '0' };
const UNSAVED = 'local-zfs:subvol-117-disk-1,mp=/data,size=8G';
const SHARED = 'backups:117/vm-117-disk-1.raw,backup=0,size=8G';

test('the plan records the old disks, reserves the number, and says what is lost', async () => {
  const plan = await recovering();
  expect(plan.intent).toMatchObject({ from: 'ovh2', to: 'ovh4', backup: volidOf({}), until: SECONDS - 720 });
  expect(plan.reserves).toEqual(['vmid/off/117']);
  expect(stepOf(plan, 'hold')?.call).toMatchObject({ value: { node: 'ovh2', volumes: [ROOTFS], isNumberHeld: true } });
  expect(plan.risks).toContainEqual({
    code: 'older-copy',
    says: expect.stringMatching(/firewall rules. Only ovh2 has it/),
    claims: [{ kind: 'sole-copy', fate: 'kept', node: 'ovh2', vmid: 117, since: plan.intent.at }],
  });
});

test('the guest has the name of its config, though Proxmox lists that of a failed restore', async () => {
  const plan = await recovering({ arrange: (world) => changeGuest(world, { name: 'CT117' }) });
  expect([plan.title, plan.target.name]).toEqual(['Restore CT 117 wiki on ovh4 instead of ovh2', 'wiki']);
});

test('a shared disk that is attached again is not among the kept ones', async () => {
  const arrange = ({ storages }: FakeWorld) =>
    Object.assign(storages['ovh4']!.at(-1)!, { content: ['backup', 'images'] });
  const plan = await recovering({ config: { ...VM, scsi1: SHARED }, arrange });
  expect(stepOf(plan, 'hold')?.call).toMatchObject({ value: { volumes: ['local-zfs:vm-117-disk-0'] } });
  expect(stepOf(plan, 'contents')?.call).toMatchObject({ value: { unsaved: [] } });
  expect(plan.guests?.flatMap(({ actions }) => actions.map(({ risk }) => risk))).not.toContain('destructive');
});

// biome-ignore format: this is a table
test.each<[string, Outage, string]>([
  ['lacks a disk', { config: { ...CONTAINER, mp0: UNSAVED } }, 'not-in-backup'],
  ['has a backup that lacks files', { arrange: (world) => Object.assign(world.backups[0]!, { skipped: ['a.txt'] }) }, 'damaged-backup'],
  ['has a backup that may be another’s', { arrange: (world) => Object.assign(world.backups[0]!, { owner: 'unknown' }) }, 'backup-owner'],
  ['has a damaged backup that somebody names', { arrange: (world) => Object.assign(world.backups[0]!, { verified: 'failed' }), options: { from: volidOf({}) } }, 'damaged-backup'],
])('a guest that %s has that danger', async (_, outage, code) => {
  expect((await recovering(outage)).risks.map((danger) => danger.code)).toContain(code);
});

const closed = { dryRun: () => Promise.reject(failed('an admin runs bascule setup node --privileged 117')) };

// biome-ignore format: this is a table
test.each<[string, Outage, RegExp]>([
  ['restore and start it, and nobody is told to open the node', { config: PRIVILEGED, program: closed }, /Next: as root on ovh4: .*pvecm nodes.*extractconfig.*ovh2\/lxc\/117.conf.*pct restore 117 \$FILE --storage local-zfs && pct start 117`?$/],
  ['disable its replication first', { config: PRIVILEGED, arrange: (world) => world.jobs.push(job('117-0', 'ovh2', 'ovh4')) }, /117-0 --disable 1.*mv /],
  ['keep it off if it lacks a disk', { config: { ...PRIVILEGED, mp0: UNSAVED } }, /will lack mp0.*pct set 117 --onboot 0`?$/],
  ['attach its shared disk again', { config: { ...VM, usb0: 'host=1:2', scsi1: SHARED } }, /qm set 117 --scsi1 .*backup=0.* && qm start/],
  ['stop at a guest that runs again, if only its pool is gone', { config: PRIVILEGED, pool: 'empty' }, /as root on ovh2: `?pvesh get \S+117\/status.*stopped"' && FILE=/],
  ['wait until something proves that the node is off', { config: PRIVILEGED, around: { outage: {} } }, /^Nothing proves(?!.*pct)/],
])('root’s lines %s', async (_, outage, expected) => {
  expect(await outcomeOf(outage)).toMatch(expected);
});

test('a guest that the bot restores without its raw lines is not started, and root’s lines stand beside the plan', async () => {
  const config = { ...CONTAINER, lxc0: 'lxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file' };
  expect(await outcomeOf({ config })).toBe(RESTORED.replace(',start', ''));
  expect((await recovering({ config })).observations.at(-1)?.value).toMatch(/pct restore 117.*pct start 117$/);
});
