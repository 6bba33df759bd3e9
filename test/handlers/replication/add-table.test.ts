import { expect, test } from 'vitest';
import { ONLY_BY_HAND, whyCannotReplicate } from '../../../handlers/replication/jobs/obstacle.ts';
import { assertNoOldDisks, findNewerData } from '../../../handlers/replication/safeguards/newer-data.ts';
import {
  type CommandScenario,
  contextOf,
  expectOutcome,
  expectPlan,
  type Row,
  typed,
} from '../../support/commands/command-cases.ts';
import {
  all,
  answering,
  around,
  disks,
  type Given,
  guest,
  hidden,
  itsJob,
  off,
  storage,
  unanswered,
  underHa,
  world,
} from '../checks/tables/given.ts';
import { ago, otherJob, state } from './given.ts';

const theJob = typed({ job: '103-0' });
const disabled = itsJob({ disabled: true });
const FOUND = { intent: { job: '103-0', target: 'ovh3', guest: 103 } };
const LAST_COPY = 'Last copy: 3 min ago';
const conflict = (why: RegExp) => ({ refused: 'conflict', why });
const needs = (node: string) => ({ refused: 'unavailable', nodes: [node] });
const waits = (seconds: number) => ({ steps: [{ settle: { seconds } }] });
const gone =
  (name: string): Given =>
  ({ world }) => {
    world.nodes = world.nodes.filter((node) => node.name !== name);
  };

// biome-ignore format: this is a table
test.each<Row>([
  ['shows the policies the tags and pool of the guest', { target: { kind: 'replication', id: '103-0', vmid: 103, tags: ['a', 'b'], pool: 'web' } }, guest(103, { tags: ['b', 'a'], pool: 'web' })],
  ['leaves an empty pool out of the fingerprint', { target: expect.not.objectContaining({ pool: '' }) }, guest(103, { pool: '' })],
  ['finds a job by its vmid', FOUND, typed({ job: '103' }), otherJob('110-0')],
  ['finds it by a name that ends in a digit', FOUND, typed({ job: 'db1' }), guest(103, { name: 'db1' })],
  ['finds it by a name that begins with a digit', FOUND, typed({ job: '3cx' }), guest(103, { name: '3cx' })],
  ['finds a job with a long number', { intent: { job: '103-10' } }, typed({ job: '103-10' }), otherJob('103-10')],
  ['finds the target of a job that has not turned round', FOUND, itsJob({ source: 'ovh3', target: 'ovh1' })],
  ['says that a vmid has no job', { refused: 'not-found', why: /replication job/ }, typed({ job: '999' })],
  ['does not choose between two jobs', { refused: 'bad-input', next: /job:103-1, job:103-0/ }, typed({ job: '103' }), otherJob('103-1')],
  ['refuses a job that is being removed', conflict(/removed/), itsJob({ removing: true })],
  ['refuses a disabled job', { ...conflict(/disabled/), next: /enable job:103-0/ }, disabled],
  ['refuses a running job', conflict(/right now/), state({ running: true })],
  ['does not mind another running job', FOUND, otherJob('110-0', {}, { running: true })],
  ['refuses to wait behind one that has run for five minutes', conflict(/^Job 110-0 .* on ovh1 for 5 min/), otherJob('110-0', {}, { running: true, lastTry: ago(300) })],
  ['does not name that job if its guest is hidden', conflict(/^Another job/), otherJob('110-0', {}, { running: true, lastTry: ago(300) }), hidden(110)],
  ['needs its target online', needs('ovh3'), off('ovh3')],
  ['needs its target in the cluster', needs('ovh3'), gone('ovh3')],
  ['advises renewing a copy without a common snapshot', { refused: 'conflict', next: /renew job:103-0/ }, state({ error: 'No common base snapshot on volume' })],
  ['waits for the scheduler and two minutes', waits(90 + 120)],
  ['waits five times as long as a slow job took', waits(90 + 500), state({ duration: 100 })],
  ['waits half an hour at most', waits(1800), state({ duration: 1000 })],
  ['shows past failures', { facts: [/never/, /^Failed: 2 times: .*broken/] }, state({ lastSync: 0, duration: 0, failCount: 2, error: 'broken' })],
  ['says that the last copy is unknown', { facts: ['Last copy: unknown'] }, world({ broken: { replicationState: 'timeout' } })],
])('replication run %s', (_name, expected, ...given) => expectPlan('replication run', expected, theJob, ...given));

test('replication run copies from the node of the guest', () =>
  expectPlan(
    'replication run',
    {
      ...FOUND,
      title: /^Run/,
      refusal: /not run$/,
      guards: ['replication:103-0'],
      locks: [/103/],
      dangers: [],
      facts: [LAST_COPY, 'Took: 4 s'],
      preview: { lines: [/ovh3/] },
      result: { lines: [/ovh3/] },
    },
    theJob,
  ));

test('replication enable refuses an enabled job', () => expectPlan('replication enable', conflict(/already/), theJob));

test('replication enable warns that the copy is overwritten', () =>
  expectPlan(
    'replication enable',
    {
      title: /^Enable/,
      refusal: /enabled$/,
      steps: [{ probe: { want: false } }],
      dangers: [],
      facts: [LAST_COPY, /^Schedule: /],
      preview: { lines: [], dangers: [{ code: 'caution', says: /ovh3/ }] },
      result: { title: /103-0/ },
    },
    theJob,
    disabled,
  ));

const looksAt = (node: string) => ({ steps: [{ probe: { want: true }, observes: { nodes: [node], vmids: [103] } }] });

test.each<Row>([
  ['refuses a disabled job', conflict(/already/), disabled],
  ['checks the copy on the target afterwards', looksAt('ovh3'), off('ovh2')],
  ['checks the node of the guest if that is away', looksAt('ovh1'), off('ovh1')],
])('replication disable %s', (_name, expected, ...given) =>
  expectPlan('replication disable', expected, theJob, ...given),
);

test('replication disable says what it does not prevent', () =>
  expectPlan(
    'replication disable',
    {
      title: /^Disable/,
      refusal: /disabled$/,
      dangers: [],
      facts: [/^Schedule: /],
      preview: { lines: [/not stopped/], dangers: [{ code: 'caution' }, { code: 'caution' }] },
    },
    theJob,
  ));

for (const [verb, title, refusal] of [
  ['remove', /^Remove/, /removed$/],
  ['renew', /^Renew/, /renewed$/],
] as const) {
  test.each<Row>([
    ['counts a second replica', { dangers: [] }, otherJob('103-1')],
    ['does not count one that is being removed', { dangers: ['last-replica'] }, otherJob('103-1', { removing: true })],
    ['does not count that of another guest', { dangers: ['last-replica'] }, otherJob('110-0')],
    ['warns that HA needs the copy', { dangers: ['last-replica', 'ha-managed'] }, underHa(103)],
    ['keeps the copy while the original is unreachable', needs('ovh2'), guest(103, { node: 'ovh2' }), off('ovh2')],
    ['keeps it if the node of the original has left', needs('ovh1'), gone('ovh1')],
    ['does without the state of the job', { facts: [/unknown/] }, world({ states: [] })],
  ])(`replication ${verb} %s`, (_name, expected, ...given) =>
    expectPlan(`replication ${verb}`, expected, theJob, ...given),
  );

  test(`replication ${verb} says that the only copy is deleted`, () =>
    expectPlan(
      `replication ${verb}`,
      {
        title,
        refusal,
        dangers: ['last-replica'],
        facts: [LAST_COPY],
        preview: { lines: [], dangers: [{ code: 'no-undo', says: /ovh3/ }] },
        result: { lines: [/within a minute/] },
      },
      theJob,
    ));
}

// biome-ignore format: this is a table
test.each<Row>([
  ['adds the same job again', { steps: [{ call: { method: 'DELETE' } }, { call: { params: { id: '103-0', target: 'ovh3', schedule: '*/5', rate: 10 } } }] }, itsJob({ rate: 10 })],
  ['needs its target online', needs('ovh3'), off('ovh3')],
  ['needs its target in the cluster', needs('ovh3'), gone('ovh3')],
  ['shows the last error', { facts: [LAST_COPY, /broken/] }, state({ error: 'broken' })],
])('replication renew %s', (_name, expected, ...given) => expectPlan('replication renew', expected, theJob, ...given));

const ROOT = 'local-zfs:subvol-103-disk-0';
const beside = (more: Record<string, string>) => disks(103, { rootfs: ROOT, ...more });
const copies = (...storages: string[]) => ({ intent: { storages } });
const ON_DIR = 'local:103/vm-103-disk-1.raw';

// biome-ignore format: this is a table
test.each<Row>([
  ['announces a full first copy', { preview: { summary: /ovh4/, lines: [], details: [/everything/] }, result: { lines: [/103-1/] } }],
  ['takes a typed schedule', { sent: [{ schedule: '*/15' }] }, typed({ schedule: '*/15' })],
  ['skips a reserved number', { intent: { job: '103-2' } }, around({ reserved: ['replication/off/103-1'] })],
  ['ignores the jobs of other guests', { intent: { job: '103-0' }, facts: [/Disks/, /none$/] }, world({ jobs: [] }), otherJob('110-0')],
  ['says that the rights are not checked', { facts: [/Disks/, /jobs/, /not checked/] }, world({ permissions: {} })],
  ['needs a second node', conflict(/only one node/), gone('ovh2'), gone('ovh3'), gone('ovh4')],
  ['offers the other nodes that are up', { refused: 'bad-input', next: /: target:ovh2, target:ovh4$/ }, typed({ target: 'ovh1' }), off('ovh3')],
  ['says so if none is up', { next: /no other node/ }, typed({ target: 'ovh1' }), off('ovh2', 'ovh3', 'ovh4')],
  ['refuses a second job to one node', conflict(/already/), otherJob('103-1')],
  ['says if that job is disabled', conflict(/disabled/), otherJob('103-1', { disabled: true })],
  ['says if that job is being removed', conflict(/removed/), otherJob('103-1', { removing: true })],
  ['changes the rate of that job, and keeps its schedule', { sent: [{ rate: 5 }], intent: { schedule: '22:00' } }, otherJob('103-1', { schedule: '22:00' }), typed({ rate: '5' })],
  ['changes it while its target is off', { sent: [{ schedule: '*/30' }] }, otherJob('103-1'), typed({ schedule: '*/30' }), off('ovh4')],
  ['leaves it disabled', { preview: { lines: [/Before/, /stays disabled/] } }, otherJob('103-1', { disabled: true }), typed({ rate: '5' })],
  ['has nothing to do if it has that rate', conflict(/already/), otherJob('103-1', { rate: 5 }), typed({ rate: '5' })],
  ['does not change it while it is being removed', conflict(/removed/), otherJob('103-1', { removing: true }), typed({ rate: '5' })],
  ['sorts the storages', copies('fast', 'local-zfs', 'tank'), storage('fast'), storage('tank'), beside({ mp0: 'tank:subvol-103-disk-2', mp1: 'fast:subvol-103-disk-1' })],
  ['skips a shared disk', copies('local-zfs'), beside({ mp0: 'backups:103/vm-103-disk-1.raw' })],
  ['skips an excluded mount', copies('local-zfs'), beside({ mp0: '/srv,mp=/srv,replicate=0' })],
  ['skips CD drives', copies('local-zfs'), beside({ ide0: 'local:iso/a.iso,media=cdrom', ide1: 'none,media=cdrom' })],
  ['refuses a bind mount', conflict(/bind/), beside({ mp0: '/srv,mp=/srv' })],
  ['refuses a guest with nothing to copy', conflict(/None of its disks/), storage('local-zfs', { shared: true })],
  ['needs the storage on the target', conflict(/ovh4 has no storage/), storage('fast', {}, 'ovh1'), beside({ mp0: 'fast:subvol-103-disk-1' })],
  ['needs it on the source', conflict(/ovh1 has no storage/), beside({ mp0: 'fast:subvol-103-disk-1' })],
  ['needs it active', { refused: 'unavailable', why: /not active on ovh4/ }, storage('local-zfs', { active: false }, 'ovh4')],
  ['advises moving a disk to ZFS', { ...conflict(/only ZFS/), next: /^move/ }, beside({ mp0: ON_DIR })],
  ['advises deleting an unused one', { next: /unused0: delete/ }, beside({ unused0: ON_DIR })],
  ['names the snapshot that holds one', { next: /delete that snapshot/ }, world({ snapshotVolumes: { 103: [{ key: 'mp0', storage: 'local', volid: ON_DIR, replicate: true, snapshot: 'old' }] } })],
])('replication add %s', (_name, expected, ...given) =>
  expectPlan('replication add', expected, typed({ vmid: '103', target: 'ovh4' }), ...given),
);

test('replication add takes the next number and the schedule of the config', () =>
  expectPlan(
    'replication add',
    {
      sent: [{ id: '103-1', target: 'ovh4', schedule: '*/5' }],
      reserves: ['replication/off/103-1'],
      guards: [/ovh4/, 'replicates:ovh1+ovh4/local-zfs', 'replication-free:103-1'],
      target: { identity: 'BC:24:11:00:01:03' },
      facts: [/local-zfs$/, /103-0 to ovh3$/],
    },
    typed({ vmid: '103', target: 'ovh4' }),
  ));

const oldDisks = (id: string, ...vmids: number[]) =>
  world({
    contents: {
      [`ovh4/${id}`]: vmids.map((vmid, index) => ({
        vmid,
        volid: `${id}:subvol-${vmid}-disk-${index}`,
        content: 'rootdir',
        at: 0,
        size: 1,
        protected: false,
      })),
    },
  });

async function obstacle(scenario: CommandScenario) {
  const { reader } = contextOf(scenario);
  return whyCannotReplicate(
    await reader.guestDetail(await reader.findGuest('103')),
    scenario.options['target'],
    reader,
  );
}
const toOvh4 = typed({ target: 'ovh4' });

// biome-ignore format: this is a table
test.each<Row>([
  ['none without a target', undefined],
  ['none with a sound target', undefined, toOvh4],
  ['a storage of the target', /not active on ovh4/, toOvh4, storage('local-zfs', { active: false }, 'ovh4')],
  ['an old disk there', /already has/, toOvh4, oldDisks('local-zfs', 103)],
  ['a token that may replicate nothing', ONLY_BY_HAND, world({ permissions: { '/': ['VM.Audit'] } })],
  ['a token that may replicate only others', /lacks VM.Replicate/, world({ permissions: { '/': [], '/vms/110': ['VM.Replicate'] } })],
  ['a token with only the right of Proxmox 8', /lacks VM.Replicate/, world({ permissions: { '/': ['Datastore.Allocate'] } })],
  ['none if the token sees no rights', undefined, world({ permissions: {} })],
  ['none if its rights cannot be read', undefined, world({ broken: { permissions: 'timeout' } })],
])('the obstacle to a replica is %s', (_name, ...row) => expectOutcome(obstacle, ...row));

const checkTarget = (scenario: CommandScenario) =>
  assertNoOldDisks({ vmid: 103, node: 'ovh4' }, ['local-zfs', 'local'], contextOf(scenario).reader, 'No job');

// biome-ignore format: this is a table
test.each<Row>([
  ['must not overwrite an old disk', { ...conflict(/disk-0\. .*delete it,/), next: /storage:local-zfs$/ }, oldDisks('local-zfs', 103)],
  ['must not overwrite two', conflict(/disk-0, .*disk-1\. .*delete them,/), oldDisks('local-zfs', 103, 103)],
  ['does not touch the disk of another guest', undefined, oldDisks('local-zfs', 110)],
  ['does not touch another pool', undefined, storage('fast'), oldDisks('fast', 103)],
  ['does not touch a storage without ZFS', undefined, oldDisks('local', 103)],
])('a first copy %s', (_name, ...row) => expectOutcome(checkTarget, ...row));

async function signs(scenario: CommandScenario) {
  const { reader, everything } = contextOf(scenario);
  return (await findNewerData(await reader.findGuest('103'), everything)).map(({ sign, node }) => `${sign} ${node}`);
}
const neverRun = state({ lastSync: 0 });
const SECOND = 'fast:subvol-103-disk-1';
const holding = (here: string[], there: string[]) =>
  all(
    storage('fast'),
    answering({
      disksOf: async ({ node }, storages) =>
        (node === 'ovh1' ? here : there).filter((volid) => storages?.some((id) => volid.startsWith(`${id}:`))),
    }),
  );

// biome-ignore format: this is a table
test.each<Row>([
  ['needs a job', [], world({ jobs: [] })],
  ['is ruled out by a run', [], otherJob('110-0', { target: 'ovh3' }, { lastSync: 0 })],
  ['is possible before the first run', ['not-run ovh3'], neverRun],
  ['is possible if the state is unknown', ['untold ovh3'], unanswered('replicationState')],
  ['is ruled out if it has no disk', [], neverRun, holding([ROOT], [])],
  ['is ruled out if it has only shared ones', [], neverRun, holding([ROOT], ['backups:103/a.raw'])],
  ['is ruled out if it lacks the storage', [], neverRun, storage('own', {}, 'ovh1'), holding(['own:subvol-103-disk-0'], [])],
  ['is possible if the token sees no disks at all', ['not-run ovh3'], neverRun, holding([], [])],
  ['is possible if one storage is not active', ['not-run ovh3'], neverRun, holding([ROOT, SECOND], []), storage('fast', { active: false }, 'ovh3')],
  ['is possible if it lists nothing', ['not-run ovh3'], neverRun, unanswered('disksOf')],
  ['is a disk that only the target of a disabled job has', ['lost-disk ovh3'], disabled, holding([ROOT], [ROOT, SECOND])],
  ['is not such a disk of an enabled job', [], holding([ROOT], [ROOT, SECOND])],
  ['is not a disk that both have', [], disabled, holding([ROOT], [ROOT])],
  ['is possible if the source lists nothing', ['unlisted ovh3'], disabled, unanswered('disksOf', 'ovh1')],
  ['is still ruled out by an empty target', [], disabled, holding([], []), unanswered('disksOf', 'ovh1')],
  ['is not looked for while the target of a job that has run is down', [], disabled, off('ovh3')],
])('newer data on the target %s', (_name, ...row) => expectOutcome(signs, ...row));

test('newer data on the target is possible if it is cut off, whatever it answers', () =>
  expectOutcome(
    signs,
    ['not-run ovh3'],
    neverRun,
    holding([ROOT], []),
    answering({
      nodes: async () => [
        { name: 'ovh1', online: true },
        { name: 'ovh3', online: false },
      ],
    }),
  ));
