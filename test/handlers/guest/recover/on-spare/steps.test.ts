import { expect, test } from 'vitest';
import { type SpareWork, stepsOnSpare } from '../../../../../handlers/guest/recover/on-spare/steps.ts';
import { type PlannedStep, RUN_MARKER } from '../../../../../src/core/plans/plan.ts';
import { parseArchivedConfig } from '../../../../../src/core/pve/archived-guest.ts';
import { setAside } from '../../../../support/commands/set-aside.ts';
import { RESTORED, stepNames, stepOf } from '../lost-guest.ts';
import { AT_HOME, BACKUP, CONTAINER, VM } from './lost-host.ts';

const placed = (storages: Record<string, string>) =>
  ({ disks: Object.entries(storages).map(([key, id]) => ({ key, storage: { id } })) }) as never;

const USUAL: SpareWork = {
  archived: parseArchivedConfig(CONTAINER),
  backup: BACKUP,
  guest: { ...AT_HOME, node: 'ovh1' },
  place: placed({ rootfs: 'local-zfs' }),
  lostIn: { cluster: 'prod', nodes: ['virt1'] },
  description: 'Restored',
  drives: [],
};
const twin = { aside: setAside({ vmid: 150, isNumberHeld: true }), volumes: [], oldDriveRemoval: undefined };
const withOldDrive = { ...twin, oldDriveRemoval: { name: 'drive' } as PlannedStep };
const vm = { guest: { ...USUAL.guest, type: 'qemu' }, archived: parseArchivedConfig(VM) } as const;

const build = (work: Partial<SpareWork>) => ({ steps: stepsOnSpare({ ...USUAL, ...work }) });

// biome-ignore format: this is a table
test.each<[string, Partial<SpareWork>, string]>([
  ['whose number is free', {}, 'restore,start'],
  ['whose CD is missing', { drives: [{ key: 'ide2', volid: 'a', replicate: true }] }, 'restore,empty-ide2,start'],
  ['with a stopped twin', { twin }, RESTORED],
  ['whose twin has a cloud-init drive', { twin: withOldDrive }, 'hold,aside,drive,restore,contents,keep,start'],
])('the steps of a guest %s', (_, work, expected) => {
  expect(stepNames(build(work))).toBe(expected);
});

test.each([
  ['under a free number', {}, undefined],
  ['in the place of a twin', { twin }, true],
])('a restore %s starts nothing, and names the cluster that must stay silent', (_, work, isRecovery) => {
  const { call, probe } = stepOf(build(work), 'restore')!;
  expect(call).toMatchObject({ params: { start: 0, description: expect.stringContaining(RUN_MARKER) } });
  expect(call).not.toHaveProperty('params.force', 1);
  expect({ isRecovery: undefined, ...probe }).toMatchObject({ lostIn: USUAL.lostIn, isRecovery });
});

test('an undo stops and removes a guest that had a free number', () => {
  expect(build({}).steps.map(({ undo }) => undo?.at(-1)?.call)).toMatchObject([
    { method: 'DELETE' },
    { path: expect.stringMatching(/status\/(stop|shutdown)$/) },
  ]);
});

test('an undo clears the protection that a guest has from its backup, and so do the lines for root', () => {
  const { byHand, undo } = stepOf(build({ archived: parseArchivedConfig(`${CONTAINER}protection: 1\n`) }), 'restore')!;
  expect(undo).toMatchObject([
    { call: { params: { protection: 0 } }, needsMarker: true },
    { call: { method: 'DELETE' } },
  ]);
  expect(byHand?.join()).toMatch(/--protection 0.*pct destroy/);
});

test('in the place of a twin, only the swap of configs undoes the restore, and its disks are recorded in any case', () => {
  const plan = build({ twin: withOldDrive });
  const namesWhere = (has: (step: PlannedStep) => unknown) => stepNames({ steps: plan.steps.filter(has) });
  expect(stepOf(plan, 'restore')).not.toHaveProperty('undo');
  expect(stepOf(plan, 'restore')).not.toHaveProperty('byHand');
  expect(stepOf(plan, 'aside')).toMatchObject({
    call: { node: 'ovh2', args: { from: 'ovh2', aside: twin.aside.digest } },
    undo: [{ call: { node: 'ovh1', args: { to: 'ovh2' } } }],
  });
  expect(namesWhere(({ goesWith }) => goesWith === 'aside')).toBe('drive,restore,contents');
  expect(namesWhere(({ secures }) => secures)).toBe('contents,keep');
});

const twoDisks = parseArchivedConfig(`${CONTAINER}mp0: tank:subvol-150-disk-1,mp=/srv,backup=1,size=8G\n`);

test.each([
  ['holds all its disks', twoDisks, []],
  ['lacks one of its disks', USUAL.archived, ['tank:subvol-150-disk-1']],
])('if the other cluster’s backup %s, the record of a twin says so', (_, archived, unsaved) => {
  const backup = { ...BACKUP, owner: 'another-cluster' } as const;
  const plan = build({ archived, backup, twin: { ...twin, volumes: twoDisks.setup.volumes } });
  expect(stepOf(plan, 'contents')?.call).toHaveProperty('value', { unsaved });
});

// biome-ignore format: this is a table
test.each<[string, Partial<SpareWork>, object]>([
  ['a guest joins its pool', {}, { pool: 'web' }],
  ['the number of a twin is in its pool already', { twin: { ...twin, pool: 'web' } }, { pool: undefined }],
  ['that of an empty VM is not', { twin }, { pool: 'web' }],
  ['each disk of a container goes where it has room', { archived: twoDisks, place: placed({ rootfs: 'fast', mp0: 'big' }) }, { rootfs: expect.stringMatching(/^fast:/), mp0: expect.stringMatching(/^big:.*mp=\/srv/) }],
  ['a VM keeps its own storages', { ...vm, place: placed({ scsi0: 'local-zfs' }) }, { storage: undefined }],
  ['a VM gets another storage if the spare lacks its own', { ...vm, place: placed({ scsi0: 'big' }) }, { storage: 'big' }],
])('%s', (_, work, expected) => {
  const { params } = stepOf(build(work), 'restore')!.call as { params: object };
  expect({ pool: undefined, storage: undefined, ...params }).toMatchObject(expected);
});
