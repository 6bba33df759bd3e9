import { expect, test } from 'vitest';
import {
  recoveryRestoreSteps,
  restoreParameters,
  type StepsChoice,
} from '../../../../handlers/guest/recover/restore-steps.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import type { PlannedStep } from '../../../../src/core/plans/plan.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { planContext } from '../../../support/commands/call-command.ts';
import { backup, fourNodes, GIB, zfs } from '../../../support/commands/fake-cluster-reader.ts';
import { setAside } from '../../../support/commands/set-aside.ts';
import { CONTAINER, DIGEST, RESTORED, stepNames, stepOf, VM } from './lost-guest.ts';

const GUEST: Guest = {
  vmid: 117,
  type: 'lxc',
  name: 'wiki',
  node: 'ovh2',
  status: 'unknown',
  tags: [],
  template: false,
};
const OFF = { node: 'ovh2', since: 1 };
const DISK = { key: 'rootfs', storage: 'local-zfs', size: 8 * GIB, held: true, rest: '' };
const lostWith = (config: Record<string, string>) => ({ quorate: true, member: false, digest: DIGEST, config });
const placeOn = (id: string, key = 'rootfs') =>
  ({ node: 'ovh4', memory: 0, disks: [{ key, storage: { ...zfs(GIB), id } }] }) as never;

const USUAL: StepsChoice = {
  archived: { setup: parseGuestSetup(CONTAINER), cards: [], disks: [DISK] },
  backup: { ...backup(117, 10), protected: false },
  ...{ lost: lostWith(CONTAINER), place: placeOn('local-zfs') },
  ...{ drives: [], lacks: [], reattached: [], tags: undefined, oldDriveRemoval: undefined },
};

function build(choice: Partial<StepsChoice> = {}, frame: object = {}) {
  const whole = { aside: setAside({ vmid: 117 }), setAsideOn: 'ovh4', whileOff: OFF, ...frame };
  return { steps: recoveryRestoreSteps(GUEST, { ...USUAL, ...choice }, whole, planContext(fourNodes())) };
}

const named = (name: string) => ({ name }) as PlannedStep;

// biome-ignore format: this is a table
test.each<[string, Partial<StepsChoice>, object, string]>([
  ['that is whole', {}, {}, RESTORED],
  ['that lacks a disk', { lacks: ['mp0'] }, { beforeStart: [named('manage')] }, 'hold,aside,restore,contents,keep'],
  ['with an old cloud-init drive', { oldDriveRemoval: named('drive') }, {}, 'hold,aside,drive,restore,contents,keep,start'],
  ['with a shared disk', { reattached: ['scsi1'] }, {}, 'hold,aside,restore,contents,keep,attach-scsi1,start'],
  ['whose CD is missing', { drives: [{ key: 'ide2', volid: 'a', replicate: true }] }, {}, 'hold,aside,restore,contents,keep,empty-ide2,start'],
  ['that goes back to HA', {}, { beforeStart: [named('manage')] }, 'hold,aside,restore,contents,keep,manage,start'],
])('the steps of a guest %s', (_, choice, frame, expected) => {
  expect(stepNames(build(choice, frame))).toBe(expected);
});

test('only the swap undoes a restore, and nothing is set aside or started once the node may be back', () => {
  const plan = build();
  expect(stepOf(plan, 'restore')).toMatchObject({
    goesWith: 'aside',
    probe: { isRecovery: true },
    call: { params: { start: 0 } },
  });
  expect(stepOf(plan, 'restore')?.undo).toBeUndefined();
  expect(stepOf(plan, 'aside')).toMatchObject({
    whileOff: OFF,
    undo: [{ call: { node: 'ovh4', args: { to: 'ovh2', aside: DIGEST } } }],
  });
  expect(stepOf(plan, 'hold')?.undo).toMatchObject([{ ifAtHome: { home: { node: 'ovh2' }, elsewhere: 'ovh4' } }]);
  expect(stepOf(plan, 'start')).toMatchObject({ whileOff: OFF });
  expect(stepOf(plan, 'start')?.sparesRest).toBeUndefined();
  expect(plan.steps.filter(({ secures }) => secures).map(({ name }) => name)).toEqual(['contents', 'keep']);
});

test('a guest that lacks a disk does not start at boot, and the record says what it lacks', () => {
  const plan = build({ lacks: ['mp0'] });
  expect(stepOf(plan, 'restore')?.call).toMatchObject({ params: { onboot: 0 } });
  expect(stepOf(plan, 'contents')?.call).toMatchObject({ value: { lacks: ['mp0'] } });
});

test('a guest that may not start stays where it was restored', () => {
  expect(stepOf(build({}, { mayNotStart: true }), 'start')?.sparesRest).toContain('stays on ovh4');
});

test.each([
  [['a', 'b'], { tags: 'a;b' }],
  [[], { delete: 'tags' }],
  [undefined, undefined],
])('the tags %j are set after the restore, in a call that fails nothing', (tags, params) => {
  expect(stepOf(build({ tags }), 'restore')?.afterwards?.call.params).toEqual(params);
});

const archive = (more: object, config = CONTAINER) => ({ ...USUAL.archived, setup: parseGuestSetup(config), ...more });

// biome-ignore format: this is a table
test.each<[string, Partial<StepsChoice>, object]>([
  ['its present name and network', { archived: archive({ cards: [{ key: 'net0', rest: 'old' }] }) }, { hostname: 'wiki', net0: CONTAINER['net0'] }],
  ['a card that was removed since only disconnected', { archived: archive({ cards: [{ key: 'net1', rest: 'name=eth1' }] }) }, { net1: 'name=eth1,link_down=1' }],
  ['its present protection', { lost: lostWith({ ...CONTAINER, protection: '1' }) }, { protection: '1' }],
  ['no start at boot if that was switched off since', { lost: lostWith({ rootfs: 'a:b' }) }, { onboot: 0 }],
  ['its disks on the chosen storage', { place: placeOn('tank') }, { storage: 'tank', rootfs: expect.stringMatching(/^tank:/) }],
])('a container gets %s', (_, choice, expected) => {
  expect(restoreParameters('lxc', { ...USUAL, ...choice })).toMatchObject(expected);
});

test.each([
  ['local-zfs', undefined],
  ['tank', 'tank'],
])('a VM that goes to %s is sent the storage %s', (id, expected) => {
  const archived = archive({ disks: [{ ...DISK, key: 'scsi0' }] }, VM);
  expect(restoreParameters('qemu', { archived, lost: lostWith(VM), place: placeOn(id, 'scsi0') })['storage']).toBe(
    expected,
  );
});
