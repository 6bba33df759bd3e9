import { expect, test } from 'vitest';
import { withOldDisksKept } from '../../../../handlers/guest/restore/set-aside.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { restoreStep } from '../../../../src/core/operations/guest/restore.ts';
import { parseArchivedConfig } from '../../../../src/core/pve/archived-guest.ts';
import {
  answering,
  around,
  contextOf,
  failure,
  type Given,
  inContext,
  off,
  scenarioWith,
  ssh,
} from '../../../support/commands/scenario.ts';
import { keeping, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

const GUEST = { node: 'ovh1', type: 'lxc', vmid: 103, name: 'robotoff' } as const;
const PLAN = {
  target: {},
  intent: { node: 'ovh1', backup: 'b' },
  steps: [restoreStep(GUEST, 'b', {}), startStep(GUEST)],
};
const ARCHIVED =
  'rootfs: tank:subvol-103-disk-0,size=8G\nmp0: /srv,mp=/srv\nnet0: name=eth0,hwaddr=BC:24:11:00:00:01\n';

const recorded = (more = {}) => around({ kept: keeping([setAside({ isNumberHeld: true, ...more })]) });
const lostWithOvh2 = inContext(() => ({ lostWithNode: async () => ({ node: 'ovh2', aliveAt: 1000.5 }) as never }));

function planWith(...given: Given[]) {
  const context = contextOf(
    scenarioWith(
      answering({ backupGuest: async () => parseArchivedConfig(ARCHIVED), disksOf: async () => [] }),
      ...given,
    ),
  );
  return withOldDisksKept(PLAN as never, GUEST as never, context);
}

test.each<[string, ...Given[]]>([
  ['nothing is known of its number'],
  ['another number is reserved', recorded({ vmid: 104 })],
  ['its last restore has ended', recorded({ isNumberHeld: false })],
  ['the node that it was lost with is back', lostWithOvh2],
])('a guest is restored like any destroyed one if %s', async (_, ...given) => {
  expect(await planWith(...given)).toBe(PLAN);
});

// biome-ignore format: this is a table
test.each<[string, object, string[], ...Given[]]>([
  ['a recovery has set its config aside', { digest: 'a'.repeat(40), volumes: [OLD_DISK] }, [], recorded()],
  ['root has, while its node is off', { digest: 'by-hand-1000', volumes: ['tank:subvol-103-disk-0'], mac: 'BC:24:11:00:00:01', until: 1000 }, ['contents'], lostWithOvh2, off('ovh2')],
])('if %s, its old disks are recorded, and no undo destroys the restored guest', async (_, record, more, ...given) => {
  const { observations, steps } = await planWith(...given);
  expect(steps.map(({ name, undo, byHand }) => [name, undo, byHand])).toEqual(['restore', ...more, 'keep', 'start'].map((name) => [name, undefined, undefined]));
  expect(steps.at(-2)).toMatchObject({ secures: true, call: { value: { node: 'ovh2', isNumberHeld: false, ...record } } });
  expect(observations).toMatchObject([{ label: 'Kept on ovh2' }]);
});

const ADDED = 'local-zfs:subvol-103-disk-8';
const ADDED_LINE = { mp1: `${ADDED},mp=/data,backup=1` };

function keptWith(lines: object, more: { since?: number } = {}): Given[] {
  const aside = setAside({ isNumberHeld: true, volumes: 'mp1' in lines ? [OLD_DISK, ADDED] : [OLD_DISK] });
  const file = { digest: aside.digest, config: { rootfs: OLD_DISK, ...lines } };
  const lostGuest = async () => ({ kept: [file] }) as never;
  return [around({ kept: keeping([aside], 0, { unsaved: [], ...more }) }), ssh({ lostGuest })];
}

// biome-ignore format: this is a table
test.each<[string, object | undefined, ...Given[]]>([
  ['none, if the backup holds them all', undefined, ...keptWith({})],
  ['one that the backup lacks', { unsaved: [ADDED] }, ...keptWith(ADDED_LINE)],
  ['none, if the guest was backed up as it left', undefined, ...keptWith(ADDED_LINE, { since: 5 })],
  ['all, if the kept config cannot be read', { unsaved: [OLD_DISK] }, ...keptWith({}), ssh({ lostGuest: async () => failure() })],
])('of the disks that were set aside, a restore records as only copies %s', async (_, value, ...given) => {
  const { steps } = await planWith(...given);
  expect(steps.find(({ name }) => name === 'contents')?.call).toEqual(value && expect.objectContaining({ value }));
});

test('a restore under a free number names the disks that have survived there', async () => {
  const backups = async () => ({ found: [{ at: 1000, volid: 'b' }], unread: [] }) as never;
  const { risks } = await planWith(answering({ backups, disksOf: async () => [OLD_DISK] }));
  expect(risks).toMatchObject([{ code: 'newer-copy', says: expect.stringContaining(`${OLD_DISK} may be newer`) }]);
});

test('a reserved number is refused to another guest, whose backups have the same number', async () => {
  await expect(planWith(recorded({ name: 'other' }))).rejects.toMatchObject({
    why: expect.stringContaining('reserved'),
  });
});

// biome-ignore format: this is a table
test.each<[string, number, object]>([
  ['that of its shutdown, it has gone on', 1_795_000_060, { since: 1_795_000_000, hasGoneOn: true }],
  ['an older one, only the old disks have its last hours', 1_794_000_000, { since: 1_794_000_000 }],
])('if a guest that was backed up as it left comes back from %s', async (_, at, value) => {
  const context = contextOf(scenarioWith(answering({ backupGuest: async () => parseArchivedConfig(ARCHIVED) }), ...keptWith({}, { since: 1_795_000_000 })));
  const { steps } = await withOldDisksKept({ ...PLAN, intent: { ...PLAN.intent, at } } as never, GUEST as never, context);
  expect(steps.find(({ name }) => name === 'contents')?.call).toMatchObject({ value });
});

test('no undo destroys a VM whose restore takes surviving disks into its config', async () => {
  const vm = { ...GUEST, type: 'qemu' } as const;
  const surviving = answering({
    backupGuest: async () => parseArchivedConfig(''),
    disksOf: async () => ['tank:vm-103-disk-0'],
  });
  const plan = { ...PLAN, steps: [restoreStep(vm, 'b', {})] };
  const { steps } = await withOldDisksKept(plan as never, vm as never, contextOf(scenarioWith(surviving)));
  expect([plan.steps[0]?.undo?.length !== undefined, steps[0]?.undo]).toEqual([true, undefined]);
});

// biome-ignore format: this is a table
test.each<[string, string[] | undefined, string, object[]]>([
  ['are named, if its twin there has made the backup', [OLD_DISK], 'there', []],
  ['are not named, if a guest there has them', undefined, 'there', [GUEST]],
  ['may be a stranger’s otherwise', undefined, 'here', []],
])('the disks that root has left with a guest’s number in another cluster %s', async (_, volids, maker, guests) => {
  const reader = {
    guests: async () => guests,
    nodes: async () => [{ name: 'virt2', online: true }],
    storages: async () => [{ id: 'tank', active: true, content: ['rootdir'] }],
    contents: async () => [{ volid: OLD_DISK, vmid: 103, content: 'rootdir' }, { volid: 'other', vmid: 104, content: 'rootdir' }],
  };
  const backups = async () => ({ found: [{ volid: 'b', twin: { maker } }], unread: [] }) as never;
  const spare = inContext(() => ({ clusters: [{ name: 'spare', reader }] as never }));
  const { intent } = await planWith(answering({ backups, disksOf: async () => [] }), spare);
  expect(intent.keptElsewhere).toEqual(volids);
});
