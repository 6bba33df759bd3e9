import { expect, test } from 'vitest';
import { findSkippedBackups, newerBackupFacts, pickBackup } from '../../../../handlers/guest/restore/pick-backup.ts';
import type { Backup } from '../../../../src/core/cluster/cluster.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { parseArchivedConfig } from '../../../../src/core/pve/archived-guest.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';
import { contextOf, world as inWorld, scenarioWith } from '../../../support/commands/scenario.ts';
import { backedUp, NEWEST, refusal, restoring, sent } from './sample-backups.ts';

const OLDER = 'backups:backup/vzdump-lxc-103-35-hours-ago.tar.zst';

test('restore finds its backup by from:yesterday, a date, an age or a volume', async () => {
  const chosen = async (from: string) => sent(await restoring({ from }))['ostemplate'];
  expect(await chosen('latest')).toBe(NEWEST);
  expect(await chosen('yesterday')).toBe(OLDER);
  expect(await chosen('2026-11-14')).toBe(OLDER);
  expect(await chosen('2026-11-15 03:02')).toBe(NEWEST);
  expect(await chosen('2026-11-15 03:01')).toBe(OLDER);
  expect(await chosen('20h ago')).toBe(OLDER);
  expect(await chosen(OLDER)).toBe(OLDER);
  expect((await refusal({ from: '2026-11-01' })).next).toContain('from:"2026-11-15 03:02"');
});

test('a backup that only another node can read is restored there', async () => {
  const world = backedUp();
  const onItsOwnDisk = { volid: 'local:backup/vzdump-lxc-103-x.tar.zst', storage: 'local', node: 'ovh3' };
  world.backups = [backup(103, 11, onItsOwnDisk)];
  Object.assign(world.storages['ovh3']!.find(({ id }) => id === 'local')!, { content: ['backup'] });
  expect((await restoring({}, world)).title).toContain('Restore a copy of CT 103 robotoff on ovh3');
  expect((await refusal({ node: 'ovh1' }, world)).why).toContain('ovh1 has no backup of CT 103 robotoff');
});

test('without from:, a newer backup that is damaged is passed over, and the plan says so', async () => {
  const world = backedUp();
  world.backups = world.backups.map((one) => (one.volid === NEWEST ? { ...one, verified: 'failed' } : one));
  const plan = await restoring({}, world);
  expect(sent(plan)['ostemplate']).toBe(OLDER);
  const skipped = {
    label: 'A newer backup is skipped',
    value: `its verification failed. To try it anyway, add from:${NEWEST}`,
    stands: 'among-dangers',
  };
  expect(plan.observations).toContainEqual(skipped);
  expect((await restoring({ from: 'yesterday' }, world)).observations).not.toContainEqual(skipped);
});

test('a copy goes to another node if no storage for disks works on the guest’s own', async () => {
  const world = backedUp();
  const hasDisks = ({ content }: { content: readonly string[] }) => content.includes('rootdir');
  world.storages['ovh1'] = world.storages['ovh1']!.map((one) => ({ ...one, active: !hasDisks(one) }));
  expect((await restoring({}, world)).title).toMatch(/robotoff on ovh[234]/);
  expect((await refusal({ node: 'ovh1' }, world)).why).toBe('No active storage of ovh1 takes containers');
});

test.each([
  ['ct restore', { isUnproven: true }, {}, OLDER],
  ['backup test', { isUnproven: true }, {}, NEWEST],
  ['ct restore', { failedToUnpack: true }, { isUnproven: true }, OLDER],
  ['backup test', { failedToUnpack: true }, { failedToUnpack: true }, NEWEST],
] as const)('%s chooses between a newer backup %o and an older one %o', async (command, newer, older, chosen) => {
  const world = backedUp();
  world.backups = world.backups.map((one) => ({ ...one, ...(one.volid === NEWEST ? newer : older) }));
  expect((await planOf(command, { vmid: '103' }, world)).intent).toMatchObject({ backup: chosen });
});

function withSafetyBackup(notes: string, traits = { protected: true }) {
  const world = backedUp();
  const safety = backup(103, 1, { notes, ...traits });
  world.backups.unshift(safety);
  return { world, volid: safety.volid };
}
const MARKED = 'robotoff safety-backup bascule:r-1 by alice';
const factsOf = ({ observations }: Plan) => observations.map(({ label, value }) => `${label}: ${value}`).join('\n');

test.each<Record<string, string>>([{}, { from: 'latest' }, { from: 'today' }])(
  'a safety backup is passed over with %o, and named',
  async (options) => {
    const { world, volid } = withSafetyBackup(MARKED);
    const plan = await restoring(options, world);
    expect(sent(plan)['ostemplate']).toBe(NEWEST);
    expect(factsOf(plan)).toContain(`the safety backup of an earlier restore. To undo that, add from:${volid}`);
  },
);

test('a safety backup is called one when it is chosen, by its name or as the only one of that time', async () => {
  const { world, volid } = withSafetyBackup(MARKED, { protected: false });
  expect(factsOf(await restoring({ from: volid }, world))).toContain('This is a safety backup');
  world.backups = world.backups.slice(0, 1);
  expect(factsOf(await restoring({ from: 'today' }, world))).toContain('This is a safety backup');
  expect(await refusal({}, world)).toMatchObject({
    why: expect.stringContaining('only safety backups'),
    next: expect.stringContaining(volid),
  });
});

test.each([
  ['an overwrite', 'guest-replaced', true],
  ['backup run', 'backup-made', false],
])('a protected backup that %s of an earlier release has made is known by its run', async (_, kind, isSafety) => {
  const { world, volid } = withSafetyBackup('robotoff bascule:r-1 by alice');
  const records = { request: async (id: string) => id === 'r-1' && { plan: { steps: [{ probe: { kind } }] } } };
  const plan = await planOf('ct restore', { vmid: '103' }, world, { records: records as never });
  expect(sent(plan)['ostemplate']).toBe(isSafety ? NEWEST : volid);
});

test('over an existing guest, its own backup is taken, and a twin’s is named where it has none', async () => {
  const world = backedUp();
  const ofTwin = { owner: 'another-cluster', twin: { maker: 'there', data: 'current' } } as const;
  world.backups = world.backups.map((one) => (one.volid === NEWEST ? { ...one, ...ofTwin } : one));
  expect(sent(await restoring({}, world))['ostemplate']).toBe(OLDER);
  world.backups = world.backups.filter(({ volid }) => volid === NEWEST);
  expect((await refusal({}, world)).next).toContain(`from:${NEWEST}`);
});

const OF_TWIN = { owner: 'another-cluster', twin: { maker: 'there', data: 'current' } } as const;
const OF_LAB = { ...OF_TWIN, twin: { ...OF_TWIN.twin, apartFrom: ['off'] } } as const;
const STALE = { twin: { maker: 'here', data: 'stale' } } as const;
const OF_STRANGER = { owner: 'another-cluster', notes: 'shop' } as const;

/** The backups are one, two and more hours old. */
const withBackups = (vmid: number, marks: readonly Partial<Backup>[]) =>
  contextOf(scenarioWith(inWorld({ backups: marks.map((more, n) => backup(vmid, n + 1, more)), twins: [] })));

// biome-ignore format: this is a table
test.each<[string, number, Partial<Backup>[], number | RegExp]>([
  ['under a free number takes the twin’s newer backup', 130, [OF_TWIN, {}], 1],
  ['under a free number passes over that of the stale copy', 130, [STALE, OF_TWIN], 2],
  ['under a free number passes over a stranger’s', 130, [OF_STRANGER, {}, OF_TWIN], 2],
  ['under a free number takes only backups of the guest that was named', 130, [{}, { ...OF_STRANGER, notes: 'wiki' }], 2],
  ['under a free number does not take a stale one unasked', 130, [STALE], /All backups here are of a stale copy/],
  ['of an accepted pair takes the guest’s own', 130, [OF_LAB, { twin: { maker: 'here', data: 'current' } }], 2],
  ['of an accepted pair copies the other again, for a guest without backups', 130, [OF_LAB], 1],
  ['of a stale copy that exists takes its own', 103, [STALE, {}], 1],
])('a restore %s', async (_, vmid, marks, expected) => {
  const pick = () => pickBackup({ vmid, type: 'lxc', name: 'wiki' } as never, 'ovh1', undefined, withBackups(vmid, marks) as never);
  expect(await orRefusal(pick, ({ why }) => why)).toEqual(
    typeof expected === 'number' ? expect.objectContaining({ at: backup(vmid, expected).at }) : expect.stringMatching(expected),
  );
});

test.each([
  ['is named as skipped', 2, undefined, true],
  ['is not named if it is older', 0, undefined, false],
  ['is not named if it is after the time that was asked for', 2, '2h ago', false],
  ['is named also if a backup was chosen by its name, as a button does', 2, OLDER, true],
])('a twin’s backup %s', async (_, pickedAge, from, isNamed) => {
  const skipped = await findSkippedBackups(backup(103, pickedAge), 'ovh1', from, withBackups(103, [OF_TWIN]));
  expect(skipped.length > 0).toBe(isNamed);
});

test('whoever names a backup is not told of the guest’s own newer one', async () => {
  expect(await findSkippedBackups(backup(103, 2), 'ovh1', OLDER, withBackups(103, [{}]))).toEqual([]);
});

test('a twin’s newer backup that is damaged is named, with the way to try it', async () => {
  const context = withBackups(103, [{ ...OF_TWIN, verified: 'failed' }, {}]);
  expect(await newerBackupFacts(backup(103, 2), 'ovh1', undefined, context)).toMatchObject([
    { value: expect.stringContaining(`from:${backup(103, 1).volid}`) },
  ]);
});

test('without a record of twins, the newest skipped backup with the guest’s MAC address is named', async () => {
  const backups = [backup(103, 1, OF_STRANGER), backup(103, 2, OF_STRANGER), backup(103, 3)];
  const backupGuest = async (_: string, volid: string) =>
    parseArchivedConfig(`net0: name=eth0,hwaddr=BC:24:11:00:00:0${volid === backups[0]?.volid ? 2 : 1}\n`);
  const usual = contextOf(scenarioWith(inWorld({ backups })));
  const context = { ...usual, reader: { ...usual.reader, backupGuest } };
  expect(await findSkippedBackups(backups[2]!, 'ovh1', undefined, context)).toEqual([backups[1]]);
});
