import { expect, test } from 'vitest';
import { checkSurvival } from '../../../../handlers/ha/survival/check-survival.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import type { ClusterReader } from '../../../../src/core/cluster/cluster.ts';
import type { SurvivalCheck } from '../../../../src/core/ha/survival-check.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { noJob, otherJob, state } from '../../../handlers/replication/job-scenario.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import {
  answering,
  arm,
  contextOf,
  disks,
  type Given,
  guest,
  itsJob,
  noBridge,
  node,
  off,
  placed,
  ruled,
  type Scenario,
  scenarioWith,
  storage,
  unanswered,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';

/** Guest 103 runs on ovh1, and is replicated to ovh3. The judge gets its facts as monitoring reads them. */

const ROOT = 'local-zfs:subvol-103-disk-0';

function check(scenario: Scenario, last?: SurvivalCheck, at = 0, listsAgain = false): Promise<SurvivalCheck> {
  const reader = contextOf(scenario).everything;
  return checkSurvival({ reader, setupOf: (one) => reader.guestDetail(one), last, listsAgain, at });
}

function gistOf({ verdicts }: SurvivalCheck): string {
  const { outcome, next, isUndecided } = verdicts[103] ?? {};
  if (!outcome) return 'nothing';
  if (isUndecided) return 'undecided';
  if (outcome.state === 'bad') return `alert: ${outcome.why}; ${cardTextAsString(next ?? '')}`;
  if (outcome.state === 'unknown') return outcome.why;
  const { remark, isBackedUpOnlyThere, unchecked } = outcome.survival ?? {};
  if (remark || isBackedUpOnlyThere) return `line: ${remark ?? 'backups on its node'}`;
  return unchecked ? `starts, unchecked: ${unchecked.join()}` : 'starts';
}

const has = (more: Record<string, string>) => disks(103, { rootfs: ROOT, ...more });
const site = (...given: Given[]) => scenarioWith(has({}), rights('VM.Migrate', 'Datastore.Allocate'), ...given);
const rights = (...more: string[]) =>
  world({ permissions: { '/': ['Sys.Audit', 'VM.Audit', 'Datastore.Audit', ...more] } });
const strict = ruled(103, { ovh1: 2, ovh3: 1 }, true);
const vm = guest(103, { type: 'qemu' });
const onShare = [storage('share', { type: 'nfs', shared: true }), disks(103, { rootfs: 'share:103/a.raw' }), noJob];
const stored = (volid: string) => ({ volid, content: 'iso', size: GIB, at: 0, protected: false });
const iso = [
  has({ ide2: 'local:iso/tools.iso,media=cdrom' }),
  world({ contents: { 'ovh1/local': [stored('local:iso/tools.iso')], 'ovh3/local': [] } }),
];
const gpu = guest(103, { devices: [{ key: 'hostpci0', mapping: 'gpu' }] });
const unmappedOn = (...nodes: string[]) =>
  answering({
    migrationObstacles: async () => ({
      notAlive: [],
      alive: [],
      nodes: new Map(nodes.map((name) => [name, { storages: [], devices: ['hostpci0'], ha: false }])),
    }),
  });
const nightly = itsJob({ schedule: '02:00' });
const onTarget = (...volids: string[]) => world({ contents: { 'ovh3/local-zfs': volids.map(stored) } });
const backupsTo =
  (...storages: string[]): Given =>
  ({ world }) => {
    world.moreBackupStorages = [{ id: 'local', type: 'dir', settings: {}, shared: false, encrypted: false }];
    world.backupJobs = storages.map((id) => ({ ...world.backupJobs[0]!, id, storage: id }));
  };

// biome-ignore format: this is a table
test.each<[string, string | RegExp, ...Given[]]>([
  ['under HA with a strict rule and a replica', 'starts', strict],
  ['under HA on shared storage', 'starts', underHa(103), ...onShare],
  ['under HA without a rule, with a replica on each node', 'starts', underHa(103), otherJob('103-1', { target: 'ovh2' }), otherJob('103-2', { target: 'ovh4' })],
  ['under HA without a rule, with one replica', /^alert: ovh2 has no replica; .*ha set vmid:103 nodes:ovh1,ovh3 strict:yes/, underHa(103)],
  ['under HA with a data disk that replication skips', /^alert: ovh3 has no copy of mp0; .*untick Skip replication/, strict, has({ mp0: 'local-zfs:subvol-103-disk-1,mp=/srv,replicate=0' })],
  ['under HA without a job', /^alert: ovh3 has no replica; .*replication add vmid:103 target:ovh3/, strict, noJob],
  ['under HA on a storage that cannot be replicated', /^alert: .*; move rootfs to ZFS or shared storage, or .*ha remove/, strict, noJob, storage('thin', { type: 'lvmthin' }), disks(103, { rootfs: 'thin:vm-103-disk-0' })],
  ['under HA with a bind mount', /^alert: mp0 is \/tank of ovh1/, strict, has({ mp0: '/tank,mp=/srv,replicate=0' })],
  ['under HA with a bind mount that every node has', 'starts', strict, has({ mp0: '/tank,mp=/srv,shared=1' })],
  ['under HA with a local ISO image', /^alert: ovh3 lacks local:iso\/tools.iso.*cdrom:none/, vm, strict, ...iso],
  ['under HA with a device that its target lacks', /^alert: ovh3 lacks the mapped device gpu/, vm, gpu, strict, unmappedOn('ovh3')],
  ['under HA with a device that only other nodes lack', 'starts', vm, gpu, strict, unmappedOn('ovh2')],
  ['under HA with a device that the token cannot see', /^starts, unchecked: .*mapped devices/, vm, gpu, strict, unmappedOn('ovh3'), rights()],
  ['under HA with a bridge of one node', /^alert: ovh3 has no bridge vmbr0/, strict, noBridge('ovh3')],
  ['under HA on a share of one node', /^alert: Storage share is not active on ovh3/, strict, ...onShare, storage('share', { active: false, disabled: true }, 'ovh3')],
  ['under HA on a share that has failed on its target', 'starts', strict, ...onShare, storage('share', { active: false }, 'ovh3')],
  ['under HA with more memory than its target', /^alert: The guest needs 4 GiB/, vm, strict, node('ovh3', { memoryTotal: 2 * GIB })],
  ['under HA with more memory than is free there', 'starts', vm, strict, node('ovh3', { memoryUsed: 63 * GIB })],
  ['under HA with more cores than its target', /^alert: The guest has 2 cores/, vm, strict, node('ovh3', { cores: 1 })],
  ['under HA with a target of another architecture', /^alert: ovh3 has an aarch64/, strict, arm('ovh3')],
  ['under HA with a disabled job', 'undecided', strict, itsJob({ disabled: true })],
  ['under HA with a disabled job and a bridge of one node', /^alert: ovh3 has no bridge/, strict, itsJob({ disabled: true }), noBridge('ovh3')],
  ['under HA during its first copy', 'undecided', strict, state({ ...copiedAt(0) })],
  ['under HA just after a failover, before its job has turned round', 'undecided', strict, guest(103, { node: 'ovh3' })],
  ['under HA whose nightly replica is there', 'starts', strict, nightly, onTarget(ROOT)],
  ['under HA whose nightly replica was deleted', /^alert: ovh3 no longer has the replica of rootfs; .*replication run job:103-0/, strict, nightly, onTarget()],
  ['under HA whose replica is sent again within minutes', 'starts', strict, onTarget()],
  ['under HA whose replica the token cannot list', /^starts, unchecked: .*replica.*token/, strict, nightly, onTarget(), rights()],
  ['under HA whose target does not list its storage', /^starts, unchecked: .*could not be listed/, strict, nightly, unanswered('contents')],
  ['under HA whose target is off', 'starts', strict, off('ovh3')],
  ['under HA whose target is in maintenance', 'starts', strict, node('ovh3', { hastate: 'maintenance' })],
  ['under HA whose own node is off', 'undecided', strict, off('ovh1')],
  ['that HA may run on one node only', /^line: HA’s rules/, ruled(103, { ovh1: 1 }, true)],
  ['that HA keeps stopped', 'undecided', underHa(103, { requested: 'stopped' })],
  ['that HA ignores', 'starts', underHa(103, { requested: 'ignored' })],
  ['under a rule that is not understood', /^not checked: a new rule/, strict, placed({ unknown: 'a new rule' })],
  ['under such a rule, but on shared storage', 'starts', strict, placed({ unknown: 'a new rule' }), ...onShare],
  ['under HA on a storage that the token does not see', /^not checked: .*storage secret/, strict, noJob, disks(103, { rootfs: 'secret:subvol-103-disk-0' })],
  ['with only a job', 'starts'],
  ['with a job that skips a data disk', 'line: ovh3 has no copy of mp0', has({ mp0: 'local-zfs:subvol-103-disk-1,mp=/srv,replicate=0' })],
  ['with a job and a bridge of one node', /^line: ovh3 has no bridge/, noBridge('ovh3')],
  ['with two jobs, of which one target fits', 'starts', noBridge('ovh3'), otherJob('103-1', { target: 'ovh2' })],
  ['with a disabled job', /^line: .*103-0 to ovh3 is disabled/, itsJob({ disabled: true })],
  ['with a job that makes its first copy', 'starts', state({ ...copiedAt(0) })],
  ['with neither HA nor a job', 'nothing', noJob, backupsTo('backups')],
  ['with neither, and backups only on its own node', 'line: backups on its node', noJob, backupsTo('local')],
  ['with neither, and backups there and elsewhere', 'nothing', noJob, backupsTo('local', 'backups')],
])('the verdict on a guest %s', async (_name, expected, ...given) => {
  const gist = gistOf(await check(site(...given)));
  if (typeof expected === 'string') expect(gist).toBe(expected);
  else expect(gist).toMatch(expected);
});

// biome-ignore format: this is a table
test.each<[string, RegExp, ...Given[]]>([
  ['bridges', /no bridge/, noBridge('ovh3')],
  ['size', /2 cores/, node('ovh3', { cores: 1 })],
  ['ISO images', /tools.iso/, ...iso],
  ['lack of a replica', /no longer has the replica/, nightly, onTarget()],
])('a node that stays off keeps its last known %s', async (_name, expected, ...given) => {
  const before = await check(site(vm, strict, ...given));
  const away = site(vm, strict, ...given, off('ovh3'), node('ovh3', { cores: undefined }));
  expect(gistOf(await check(away, before, 2 * DAY))).toMatch(expected);
});

test('storages are listed once a day, and again after a change by Bascule or for another file', async () => {
  const listed: string[] = [];
  const contents: ClusterReader['contents'] = async (name) => {
    listed.push(name);
    return [];
  };
  const scenario = site(vm, strict, ...iso, answering({ contents }));
  const countListings = async (...args: Parameters<typeof check>) => {
    listed.length = 0;
    await check(...args);
    return listed.length;
  };
  const first = await check(scenario);
  expect(await countListings(scenario, first, DAY - 1)).toBe(0);
  expect(await countListings(scenario, first, DAY)).toBe(4);
  expect(await countListings(scenario, first, 60, true)).toBe(4);
  has({ ide2: 'local:iso/other.iso,media=cdrom' })(scenario);
  expect(await countListings(scenario, first, 60)).toBe(4);
});

test('a deleted replica counts as sent again by the next sync, without another listing', async () => {
  const before = await check(site(strict, nightly, onTarget()));
  expect(gistOf(await check(site(strict, nightly, onTarget()), before, 60))).toMatch(/^alert/);
  expect(gistOf(await check(site(strict, nightly, onTarget(), state({ ...copiedAt(2e9) })), before, 60))).toBe(
    'starts',
  );
});

test.each<[string, string | undefined, ...Given[]]>([
  ['no node has a replica', 'primary', strict, noJob],
  ['the step is to keep HA to the node that has one', undefined, ruled(103, { ovh1: 2, ovh2: 1, ovh3: 1 }, true)],
])('where %s, the style of the button that replicates is %s', async (_, style, ...given) => {
  const { verdicts } = await check(site(...given));
  expect(verdicts[103]?.offers?.map((offer) => offer.style)).toEqual([style]);
});
