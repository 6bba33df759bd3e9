import { describe, expect, test } from 'vitest';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { commandNamed, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { card, GIB, job } from '../../../support/commands/fake-cluster-reader.ts';
import { around, guest, world } from '../../../support/commands/scenario.ts';
import { keeping, setAside } from '../../../support/commands/set-aside.ts';
import { backedUp, refusal, replacing, VOLID } from './in-place-plans.ts';

test('a restore with overwrite:yes warns that disks, snapshots and replicas are deleted', async () => {
  const world = backedUp();
  world.jobs = [job('110-0', 'ovh1', 'ovh3')];
  world.snapshots = { 110: world.snapshots[103]! };
  const says = (await replacing(world)).risks.map((risk) => risk.says).join('\n');
  expect(says).toContain('disks with all their snapshots (2 in Proxmox), also any made with ZFS.');
  expect(says).toContain('The replica on ovh3 is deleted and copied again.');
});

type World = ReturnType<typeof backedUp>;

function worldWith(guest: Partial<World['guests'][number]>, more: Partial<World> = {}): World {
  const world = { ...backedUp(), ...more };
  world.guests[1] = { ...world.guests[1]!, ...guest };
  return world;
}

const RUNS = { status: 'running' } as const;
const ROOT = { key: 'rootfs', storage: 'local-zfs', mountpoint: '/', size: 8 * GIB, held: true, rest: '' };
const withHa = (requested: string, state = 'started') => ({
  services: [{ sid: 'ct:110', node: 'ovh1', state, requested }],
});
const withDisk = (disk: object) => ({ archived: { [VOLID]: { disks: [ROOT, { ...ROOT, key: 'mp1', ...disk }] } } });
const withLine = (key: string, value: string) => ({ archived: { [VOLID]: { setup: { rawLines: [{ key, value }] } } } });
const BIND_MOUNT = withDisk({ storage: undefined, mountpoint: '/nas' });
const volume = (key: string, n: number) => ({
  key,
  storage: 'local-zfs',
  volid: `local-zfs:subvol-110-disk-${n}`,
  replicate: true,
});
const withVolumes = (now: string[], then: string[]) =>
  worldWith({ ...RUNS, volumes: now.map(volume) }, { archived: { [VOLID]: { setup: { volumes: then.map(volume) } } } });
const TUN = { key: 'lxc.cgroup2.devices.allow', value: 'c 10:200 rwm' };

// biome-ignore format: this is a table
test.each<[string, World, object, string]>([
  ['a stopped guest stays stopped', worldWith({}), {}, 'backup replace'],
  ['a running guest is shut down and started again', worldWith(RUNS), {}, 'shutdown backup replace start'],
  ['it stays off with start:no', worldWith(RUNS), { start: 'no' }, 'shutdown backup replace'],
  ['it stays off if the backup lacks a disk', worldWith(RUNS, withDisk({ held: false })), {}, 'shutdown backup replace'],
  ['but not with start:yes', worldWith(RUNS, withDisk({ held: false })), { start: 'yes' }, 'shutdown backup replace start'],
  ['it is started if the backup holds every disk', worldWith(RUNS, withDisk({})), {}, 'shutdown backup replace start'],
  ['it stays off without a disk that was added since', withVolumes(['rootfs', 'mp0'], ['rootfs']), {}, 'shutdown backup replace'],
  ['it is started if it had that disk then', withVolumes(['rootfs', 'mp0'], ['rootfs', 'mp0']), {}, 'shutdown backup replace start'],
  ['it stays off without a raw line of the backup', worldWith(RUNS, withLine(TUN.key, TUN.value)), {}, 'shutdown backup replace'],
  ['it stays off without a raw line that it has now', worldWith({ ...RUNS, rawLines: [TUN] }, { archived: { [VOLID]: { setup: { rawLines: [] } } } }), {}, 'shutdown backup replace'],
  ['it is never started without the user of its program', worldWith(RUNS, withLine('lxc.init.uid', '33')), { start: 'yes' }, 'shutdown backup replace'],
  ['one that HA ignores counts as any other', worldWith(RUNS, withHa('ignored', 'ignored')), {}, 'shutdown backup replace start'],
])('with overwrite:yes, %s', async (_, world, options, steps) => {
  expect((await replacing(world, options)).steps.map(({ name }) => name).join(' ')).toBe(steps);
});

test('the shutdown is never forced, goes before the policies, and is named as downtime', async () => {
  const [running, stopped] = [await replacing(worldWith(RUNS)), await replacing()];
  expect(running.steps[0]?.call).toMatchObject({ params: { forceStop: 0 } });
  const actions = ({ guests }: Plan) => guests?.[0]?.actions.map(({ action }) => action);
  expect(actions(running)).toEqual(expect.arrayContaining(['ct.shutdown', 'ct.destroy', 'ct.start']));
  expect(actions(stopped)).not.toContain('ct.shutdown');
  const dangers = (plan: Plan) =>
    JSON.stringify((commandNamed('ct restore') as ChangeCommand).preview(plan).dangers ?? []);
  expect(dangers(running)).toContain('offline until the backup and the restore are done');
  expect(dangers(await replacing(worldWith(RUNS), { start: 'no' }))).toContain('offline until somebody starts it');
  expect(dangers(stopped)).not.toContain('offline');
});

const BOT_IN_IT = { bot: { host: 'metabase', keys: '/keys' } };
const DATABASE_IN_IT = { bot: { host: 'chatops', keys: '/keys', database: 'metabase.lan:5432/bascule' } };
const refusalWith = (world: World, around = {}) =>
  refusalOf('ct restore', { vmid: '110', overwrite: 'yes' }, world, around);

// biome-ignore format: this is a table
describe.each<[string, Parameters<typeof worldWith>[0], Partial<World>, object, string]>([
  ['is paused', { status: 'paused' }, {}, {}, 'is paused'],
  ['HA keeps started', RUNS, withHa('started'), {}, 'ha set vmid:110 state:stopped'],
  ['HA has given up while it runs', RUNS, withHa('started', 'error'), {}, 'ha set vmid:110 state:stopped'],
  ['HA could start', {}, withHa('started', 'error'), {}, 'ha set vmid:110 state:stopped'],
  ['runs Bascule', RUNS, {}, BOT_IN_IT, 'run Bascule or its database'],
  ['runs its database', RUNS, {}, DATABASE_IN_IT, 'run Bascule or its database'],
  ['runs Bascule under HA', RUNS, withHa('started'), BOT_IN_IT, 'run Bascule or its database'],
])('a guest that %s', (_, guest, more, around, words) => {
  test('is not overwritten', async () => {
    const { next, why } = await refusalWith(worldWith(guest, more), around);
    expect(`${why}: ${next}`).toContain(words);
  });

  test('and is protected gets both reasons at once', async () => {
    const { why, next, details = [] } = await refusalWith(worldWith({ ...guest, protection: true }, more), around);
    const all = [why, next, ...details].map(cardTextAsString).join('\n');
    expect(why).toContain('protection is on');
    expect(all).toContain(words);
    expect(all).toContain('ct unprotect vmid:110');
  });

  test.each<[string, object, Partial<World>, string]>([
    ['a missing backup', {}, { backups: [] }, 'no backup'],
    ['a bind mount, which a check finds', {}, BIND_MOUNT, 'bind mounts (mp1 /nas)'],
  ])('is refused for %s before anybody stops it', async (_, ofGuest, ofWorld, why) => {
    const world = worldWith({ ...guest, ...ofGuest }, { ...more, ...ofWorld });
    expect((await refusalWith(world, around)).why).toContain(why);
  });
});

test('a stopped guest is overwritten although it has the name of the machine that runs Bascule', async () => {
  const plan = await planOf('ct restore', { vmid: '110', overwrite: 'yes' }, backedUp(), BOT_IN_IT);
  expect(plan.risks.map(({ code }) => code)).toContain('carries-bot');
});

test('a guest that serves the storage of its backup is not shut down for a restore that must fail', async () => {
  const networks = [card('10.0.0.9/24')];
  expect((await refusal(worldWith({ ...RUNS, networks }))).why).toContain('serves the storage backups');
  expect((await refusal(worldWith({ ...RUNS, networks }, withHa('started')))).why).toContain('serves the storage');
  expect((await replacing(worldWith({ networks }))).steps).toHaveLength(2);
});

test('a guest in an unknown state is not overwritten', async () => {
  expect((await refusal(worldWith({ status: 'unknown' }))).why).toContain('does not report whether it runs');
});

test('the first refusal names all that must be done, and what stops the guest last', async () => {
  const disks = [volume('rootfs', 0), { ...volume('mp0', 1), notBackedUp: true as const }];
  const volumes = disks.map((disk) => ({ ...disk, bytes: GIB }));
  const world = worldWith({ ...RUNS, protection: true, volumes }, withHa('started'));
  world.excludedPaths = { ovh1: ['/srv/media'] };
  Object.assign(world.storages['ovh1']![0]!, { free: GIB });
  Object.assign(world.storages['ovh1']![2]!, { free: GIB });
  const reasons = (await refusal(world)).why.split('\n').filter((line) => /^\d/.test(line));
  expect(reasons).toEqual(
    [
      /^1.*new disks need/,
      /^2.*holds mp0/,
      /^3.*holds \/srv\/media/,
      /^4.*backups is .* full/,
      /^5.*protection/,
      /^6.*HA/,
    ].map((pattern) => expect.stringMatching(pattern)),
  );
});

test('overwrite:yes is refused for bind mounts, an address that another has now, and options of a copy', async () => {
  const world = backedUp();
  const root = { key: 'rootfs', storage: 'local-zfs', mountpoint: '/', size: 8 * GIB, held: true, rest: '' };
  world.archived = { [VOLID]: { disks: [root, { ...root, key: 'mp1', storage: undefined, mountpoint: '/nas' }] } };
  expect((await refusal(world)).why).toContain('bind mounts (mp1 /nas)');
  world.archived = { [VOLID]: { cards: [{ key: 'net0', rest: 'name=eth0', ip: card('10.1.0.103/24').ip! }] } };
  expect((await refusal(world)).why).toBe('The backup has the address 10.1.0.103, which another guest has now');
  expect((await refusal(backedUp(), { hostname: 'x' })).next).toBe('leave hostname: out');
  expect((await refusal(backedUp(), { confirm: '111' })).why).toBe('confirm:111 is not its number');
});

describe('an overwrite of a guest that was recovered without a disk', () => {
  const recovered = (aside = {}) => {
    const record = setAside({ vmid: 110, name: backedUp().guests[1]!.name, ...aside });
    return around({ kept: keeping([record], 0, { unsaved: [], lacks: ['mp1 /srv'] }) });
  };
  const backupWith = (held: boolean) => world({ backups: backedUp().backups, ...withDisk({ held }) });
  const [lacking, off] = [backupWith(false), guest(110, { onboot: false })];
  const STAYS_OFF = { sent: [{}, { onboot: 0 }], result: { offers: undefined } };
  const AS_IN_BACKUP = { sent: expect.not.arrayContaining([expect.objectContaining({ onboot: 0 })]), refused: false };

  // biome-ignore format: this is a table
  test.each<Row>([
    ['keeps it from starting at boot, and offers no start', STAYS_OFF, lacking, off, recovered()],
    ['does not if the backup holds the disk', AS_IN_BACKUP, backupWith(true), off, recovered()],
    ['nor with start:yes', AS_IN_BACKUP, lacking, off, recovered(), typed({ start: 'yes' })],
    ['nor once it starts at boot again', AS_IN_BACKUP, lacking, guest(110, { onboot: true }), recovered()],
    ['nor once it runs', AS_IN_BACKUP, lacking, guest(110, { onboot: false, status: 'running' }), recovered()],
    ['nor for another guest with its number', AS_IN_BACKUP, lacking, off, recovered({ name: 'other' })],
    ['nor for one that was not recovered', AS_IN_BACKUP, lacking, off],
  ])('%s', (_, expected, ...given) =>
    expectPlan('ct restore', expected, typed({ vmid: '110', overwrite: 'yes' }), ...given),
  );
});
