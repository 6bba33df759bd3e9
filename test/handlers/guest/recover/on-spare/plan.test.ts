import { test } from 'vitest';
import { planOnSpare } from '../../../../../handlers/guest/recover/on-spare/plan.ts';
import type { NodeReader } from '../../../../../src/core/node-program/nodes.ts';
import {
  type CommandScenario,
  contextOf,
  expectOutcome,
  type Row,
  typed,
} from '../../../../support/commands/command-cases.ts';
import { backup, card, GIB } from '../../../../support/commands/fake-cluster-reader.ts';
import {
  all,
  answering,
  around,
  failure,
  guest,
  planWith,
  ssh,
  storage,
  world,
} from '../../../../support/commands/scenario.ts';
import { keeping, setAside } from '../../../../support/commands/set-aside.ts';
import { DIGEST, RESTORED, stepNames } from '../lost-guest.ts';
import { AT_HOME, archived, BACKUP, CONTAINER, LOST, MAC, spare, VM } from './lost-host.ts';

async function ask(scenario: CommandScenario) {
  const { target, type = 'lxc' } = scenario.options;
  const request = { lost: LOST, seen: 'dark', target };
  const plan = await planOnSpare({ ...AT_HOME, type: type as never }, request, contextOf(scenario) as never);
  return { ...plan, names: stepNames(plan), dangers: plan.risks?.map(({ code }) => code).join() };
}

const program = (answers: Partial<NodeReader> = {}) =>
  ssh({
    lostGuest: async () => ({ config: { rootfs: 'local-zfs:subvol-150-disk-0' }, digest: DIGEST }) as never,
    dryRun: async () => ({ would: [] }),
    ...answers,
  });
const twin = all(guest(150, { node: 'ovh2', mac: MAC, networks: [{ ...card('10.1.0.150/24'), mac: MAC }] }), program());
const approved = (intent: object) => around({ previous: planWith({ intent: intent as never }) });
const NEWER = backup(150, 1);

const DRIVE = 'local-zfs:vm-150-cloudinit';
const vmWith = (line: string) =>
  all(
    typed({ type: 'qemu' }),
    world({ backups: [{ ...BACKUP, volid: 'backups:backup/vzdump-qemu-150.vma.zst' }] }),
    archived(`${line}\n${VM}`),
  );
const twinWithDrive = all(
  vmWith(`ide2: ${DRIVE},media=cdrom`),
  twin,
  guest(150, { type: 'qemu' }),
  answering({ disksOf: async () => [DRIVE] }),
);
const emptyVm = all(vmWith(''), guest(150, { type: 'qemu', status: 'stopped', volumes: [], networks: [] }));
const keepsDrive = program({
  dryRun: async ({ verb }) => (verb === 'guest.adopt' ? { would: [] } : failure('forbidden')),
});

// biome-ignore format: this is a table
test.each<Row>([
  ['reserves the number, and says that newer data is missing', { names: 'restore,start', reserves: ['vmid/off/150'], dangers: /^older-copy/ }],
  ['remembers which silence somebody has seen', { intent: { lost: { cluster: 'prod', nodes: ['virt1'] }, lastSeenAt: LOST.at, proof: /dark/ } }],
  ['is judged by the rules of the guest’s home too', { unchangedGuests: [{ cluster: 'prod', node: 'virt1', pool: 'web', tags: ['prod'], protected: true, actions: [{ action: 'ct.restore', needsPermit: true }] }] }, archived(`${CONTAINER}protection: 1\n`)],
  ['takes the node that somebody names', { intent: { node: 'ovh3' } }, typed({ target: 'OVH3' })],
  ['keeps the approved backup and node', { intent: { backup: BACKUP.volid, node: 'ovh4' } }, world({ backups: [BACKUP, NEWER] }), approved({ backup: BACKUP.volid, node: 'ovh4' })],
  ['says that it skips a damaged backup', { intent: { backup: BACKUP.volid }, observations: [{}, { label: /newer backup is skipped/ }] }, world({ backups: [BACKUP, { ...NEWER, verified: 'failed' }] })],
  ['names the newer backup of a standby copy, and the way to take it', { intent: { backup: BACKUP.volid }, observations: [{}, { value: /To take it: .*restore vmid:150 from:\S+ overwrite:yes/ }] }, world({ backups: [BACKUP, { ...NEWER, twin: { maker: 'here', data: 'unsure' } }] })],
  ['sets aside the empty VM of a failed restore', { names: /aside.*restore.*start$/, observations: [{}, { value: /empty VM/ }] }, emptyVm, program()],
  ['advises to remove that where it cannot', { why: /left an empty VM/, next: /vm destroy vmid:150/ }, emptyVm],
  ['warns of a backup that lacks files', { dangers: /damaged-backup/ }, world({ backups: [{ ...BACKUP, skipped: ['a.txt'] }] })],
  ['warns of a backup that may be damaged', { dangers: /damaged-backup/ }, world({ backups: [{ ...BACKUP, isUnproven: true }] })],
  ['warns that no job backs the guest up here', { dangers: /backups-end/ }],
  ['empties a drive whose image is missing, and warns', { names: 'restore,empty-ide2,start', dangers: /may-not-boot/ }, vmWith('ide2: local:iso/a.iso,media=cdrom')],
  ['sets a stopped twin aside, whose disks count as written until the outage', { names: RESTORED, intent: { twinOn: 'ovh2' }, steps: [{ call: { value: { node: 'ovh2', digest: DIGEST, until: LOST.at, mayGoHome: false } } }, {}, {}, {}, {}, {}] }, twin],
  ['removes the cloud-init drive of a twin', { names: /aside,cloud-init-150,restore/ }, twinWithDrive],
  ['keeps the disks of an earlier stay', { names: 'restore,keep,start' }, around({ kept: keeping([setAside({ vmid: 150, name: 'shop', mac: MAC, isNumberHeld: true })]) })],
])('the plan %s', (_, expected, ...given) => expectOutcome(ask, expected, spare, ...given));

// biome-ignore format: this is a table
test.each<Row>([
  ['it runs here already', { why: /runs here already/, needless: true }, twin, guest(150, { status: 'running' })],
  ['another guest has its number, and root’s line takes a free one', { why: /has its number/, next: /pct restore 100 .*--onboot 0$/ }, guest(150)],
  ['a running guest has its address, and root’s line does not start it', { why: /its address/, next: /pct restore 150 .*--onboot 0$/ }, guest(103, { networks: [card('10.1.0.150/24')] })],
  ['another request has reserved its number', { refused: 'conflict', why: /number 150/ }, around({ reserved: ['vmid/off/150'] })],
  ['the named node cannot read its backup', { why: /cannot read its backup/ }, typed({ target: 'ovh3' }), storage('backups', { active: false }, 'ovh3')],
  ['no node has room', { why: /has .* free/ }, storage('local-zfs', { free: GIB / 4 })],
  ['the node will not set its twin aside, and root’s line does that first', { why: /cannot set that aside/, next: /ovh2\/lxc\/150.*mv -n.*pct restore 150/ }, twin, program({ dryRun: async () => failure('forbidden') })],
  ['its twin has just left its node', { why: /no longer on ovh2/ }, twin, program({ lostGuest: async () => ({ config: {} }) as never })],
  ['the cloud-init drive of its twin cannot be removed', { why: /pvesm free local-zfs:vm-150-cloudinit/ }, twinWithDrive, keepsDrive],
])('a guest is refused if %s', (_, expected, ...given) => expectOutcome(ask, expected, spare, ...given));
