import { test } from 'vitest';
import type { CephSummary } from '../../../../../src/core/systems/ceph.ts';
import {
  failure,
  guest,
  itsJob,
  node,
  off,
  storage,
  unanswered,
  underHa,
  world,
} from '../../../../support/commands/scenario.ts';
import { fourNodes, GIB, job } from '../../../../support/commands/fake-cluster-reader.ts';
import {
  api,
  apiFails,
  byTask,
  expectProbeAnswer,
  FAILED,
  type Given,
  is,
  KILLED,
  named,
  OK,
  OUR_MARK,
  type Row,
  RUNS,
  reads,
  task,
  UNANSWERED,
  waited,
} from '../probe-answers.ts';

const gaveUp = { gaveUp: true } as const;
const ceph = (parts: Partial<CephSummary> = {}) =>
  world({ ceph: { whole: true, agreeing: ['ovh1', 'ovh2', 'ovh3'], monitors: 3, disksOn: [], pools: [], ...parts } });
const settled = { kind: 'cluster-settled', nodes: ['ovh1', 'ovh2'], jobs: ['103-0'] } as const;
const withOsds = { ...settled, hasCeph: true, cephDaemons: { osd: 6 } } as const;
const failing = (failCount: number, id = '103-0') => world({ states: [{ ...fourNodes().states[0]!, id, failCount }] });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done while no job has failed', settled, is('done'), failing(0)],
  ['is absent after one failed replication', settled, is('absent', 'fails: 103-0'), failing(1)],
  ['does not mind a job that the plan does not name', { ...settled, jobs: ['117-0'] }, is('done'), failing(1)],
  ['does not mind another job of that guest', settled, is('done'), failing(1, '103-1')],
  ['looks at each of two jobs', { ...settled, jobs: ['103-0', '117-0'] }, is('absent', 'fails: 103-0'), failing(1), ({ world }) => world.jobs.push(job('117-0', 'ovh2', 'ovh3'))],
  ['does not wait for a disabled job', settled, is('done'), failing(1), itsJob({ disabled: true })],
  ['does not wait for one that is being removed', settled, is('done'), failing(1), itsJob({ removing: true })],
  ['does not take an unread state for a good one', settled, UNANSWERED, unanswered('replicationState', 'ovh1')],
  ['asks only the nodes of the replicated guests', settled, is('done'), off('ovh3')],
  ['is absent while one of its nodes is off', settled, is('absent', 'ovh2 is unreachable'), off('ovh2')],
  ['is absent without quorum', settled, is('absent', 'no quorum'), off('ovh3', 'ovh4')],
  ['is absent while HA moves a guest', settled, is('absent', 'HA is still moving'), underHa(117, { crmState: 'migrate' })],
  ['is absent while Ceph lacks copies', settled, is('absent', 'placement groups'), ceph({ whole: false })],
  ['counts no OSDs where the plan saw no Ceph', { ...withOsds, hasCeph: undefined }, is('done')],
  ['is done with all OSDs of before', withOsds, is('done'), ceph({ up: { osd: 6 } })],
  ['is absent with one fewer', withOsds, is('absent', '5 of its 6'), ceph({ up: { osd: 5 } })],
  ['does not take Ceph that was not found for none', withOsds, is('absent', 'unknown')],
])('the probe cluster-settled %s', (_name, ...row) => expectProbeAnswer(...row));

const back = { kind: 'node-back', node: 'ovh1' } as const;
const withBridge = { ...back, interfaces: ['vmbr0'] };
const interfaces = (active: boolean | undefined) =>
  reads({
    nodeInterfaces: async () => [
      { name: 'lo', active: true, subnets: [] },
      { name: 'vmbr0', active, subnets: [] },
    ],
  });
/** The nodes run 6.17.2-1-pve. */
const kernel = (release: string, isRequired = true) => ({ ...back, kernel: { release, isRequired } });
const reports = (kernel: string | undefined) => reads({ node: async () => ({ kernel }) as never });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done with its network and its storage', { ...withBridge, storages: ['backups'] }, is('done'), interfaces(true)],
  ['does not take an interface without a state for an active one', withBridge, is('absent', 'network vmbr0'), interfaces(undefined)],
  ['names a storage that is away', { ...back, storages: ['local', 'backups'] }, is('absent', /without storage backups$/), storage('backups', { active: false }, 'ovh1')],
  ['asks for no network and no storage where the plan names none', back, is('done'), reads({ nodeInterfaces: async () => failure(), storages: async () => failure() })],
  ['is done with all monitors of before', { ...back, cephDaemons: { mon: 3 } }, is('done'), ceph({ up: { mon: 3 } })],
  ['asks the storage itself', { ...back, storages: ['backups'] }, is('absent'), world({ haveStoragesJustFailed: true })],
  ['is absent while a monitor is missing', { ...back, cephDaemons: { mon: 3 } }, is('absent', '2 of its 3'), ceph({ up: { mon: 2 } })],
  ['is done with the planned kernel', kernel('6.17.2-1-pve'), is('done')],
  ['finds that among other words', kernel('6.17.2-1-pve'), is('done'), reports('Linux 6.17.2-1-pve #1')],
  ['gives up on one whose name only begins so', kernel('6.17.2-1'), is('absent', 'not the planned', gaveUp)],
  ['only warns where that kernel is not required', kernel('6.18', false), is('done', 'not the planned', { warning: true })],
  ['is absent where the node names none', kernel('6.18', false), is('absent'), reports(undefined)],
])('the probe node-back %s', (_name, ...row) => expectProbeAnswer(...row));

const spare = { kind: 'node-empty', node: 'ovh1', spare: true } as const;
const byHa = { ...spare, spare: false };
const awaits = { ...spare, arrive: [117] };
const left = guest(103, { node: 'ovh2' });
const inMaintenance = node('ovh1', { hastate: 'maintenance' });
const attempt = (exit: string | undefined, secondsAgo: number) =>
  task('vzmigrate', exit, { secondsAgo, who: 'root@pam' });
const down117 = guest(117, { status: 'stopped' });
const needsAll = world({ membership: { needed: 4 } });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done with only stopped guests left', spare, is('done'), left],
  ['is absent while one runs', spare, is('absent', /^103 robotoff still on ovh1$/)],
  ['lets one run that the plan excepts', { ...spare, except: [103] }, is('done')],
  ['does not while that one is locked', { ...spare, except: [103] }, is('absent', 'backup'), guest(103, { lock: 'backup' })],
  ['believes the node more than the list of the cluster', spare, is('done'), reads({ guestsOf: async () => [] })],
  ['goes by the list where the node is silent', spare, is('absent', /^103 robotoff still/), unanswered('guestsOf')],
  ['says why a move failed, while HA tries again', spare, is('absent', `could not be moved: ${FAILED}`), attempt(FAILED, 20), attempt(RUNS, 10)],
  ['gives up after three failed moves', spare, is('absent', FAILED, gaveUp), ...[30, 20, 10].map((ago) => attempt(FAILED, ago))],
  ['does not after two', spare, is('absent'), attempt(FAILED, 20), attempt(FAILED, 10)],
  ['does not while a backup holds the guest', spare, is('absent'), ...[30, 20, 10].map((ago) => attempt('CT is locked (backup)', ago))],
  ['does not once a later move has worked', spare, is('absent', /ovh1$/), attempt(FAILED, 20), attempt(OK, 10)],
  ['is absent while any guest moves', spare, is('absent', '117 wiki is being moved'), left, guest(117, { lock: 'migrate' })],
  ['is absent while one runs that the plan does not except', { ...spare, except: [110] }, is('absent', '103')],
  ['is absent while another node is off', spare, is('absent', 'ovh4 is unreachable'), left, off('ovh4')],
  ['is absent where the quorum needs it', spare, is('absent', 'no quorum'), left, needsAll],
  ['is done where that was approved', { ...spare, losesQuorum: true }, is('done'), left, needsAll],
  ['still minds Ceph then', { ...spare, losesQuorum: true }, is('absent', 'Ceph'), left, ceph({ whole: false })],
  ['is done once a guest of HA runs elsewhere', awaits, is('done'), left, underHa(117)],
  ['is absent until it does', awaits, is('absent', '117 wiki does not run on ovh2'), left, underHa(117), down117],
  ['does not take an unread guest for a running one', awaits, is('absent', 'does not run'), left, underHa(117), unanswered('guestDetail')],
  ['is absent while it is on its way', awaits, is('absent', 'still being moved'), left, underHa(117, { crmState: 'migrate' })],
  ['does not wait for one that HA is to keep off', awaits, is('done'), left, underHa(117, { requested: 'stopped' }), down117],
  ['does not wait for one that the plan does not name', spare, is('done'), left, underHa(117), down117],
  ['gives up with HA', awaits, is('absent', 'HA gave up', gaveUp), left, underHa(117, { crmState: 'error' }), down117],
  ['gives up with HA on one of two', { ...spare, arrive: [103, 117] }, is('absent', '', gaveUp), left, underHa(103, { crmState: 'migrate' }), underHa(117, { crmState: 'error' }), down117],
  ['waits in a maintenance for the guests of HA', byHa, is('absent', 'still on'), inMaintenance, underHa(103)],
  ['goes by the maintenance of this node', { ...byHa, node: 'ovh4' }, is('absent', 'has not begun'), inMaintenance],
  ['does not for other guests', byHa, is('done'), inMaintenance],
  ['does not for one that HA has given up', byHa, is('done'), inMaintenance, underHa(103, { crmState: 'error' })],
  ['is absent until HA has begun that maintenance', byHa, is('absent', 'has not begun'), node('ovh2', { hastate: 'maintenance' })],
])('the probe node-empty %s', (_name, ...row) => expectProbeAnswer(...row));

test('the probe node-empty then says why it did not start', () =>
  expectProbeAnswer(
    awaits,
    is('absent', `did not start: ${FAILED}`, gaveUp),
    left,
    underHa(117, { crmState: 'error' }),
    down117,
    task('vzstart', FAILED, { node: 'ovh2', vmid: 117 }),
  ));

const powered = (want: 'off' | 'rebooted' | 'ready', parts: object = {}) =>
  ({ kind: 'node-power', node: 'ovh1', want, starts: [], ...parts }) as const;
const upFor = (uptime: number | undefined) => node('ovh1', { uptime });
const FIVE_MINUTES = waited(300_000);
const scheduler = (state: string) =>
  api('/nodes/ovh1/services', [
    { name: 'sshd', state: 'running' },
    { name: 'pvescheduler', state },
  ]);
const itselfSays = (uptime: number | undefined) => api('/nodes/ovh1/status', { uptime });
const neverBegan = { neverBegan: true };
const shutDown = (vmid: number, type = 'vzshutdown') => task(type, OK, { node: 'ovh1', vmid, who: 'root@pam' });
const withGuest = powered('rebooted', { goes: [103] });
const comesHome = powered('ready', { arrive: [117] });

function silentFor(times: number): Given {
  return (scenario) => {
    let asked = 0;
    reads({ nodes: async () => (++asked <= times ? failure() : scenario.world.nodes) })(scenario);
  };
}

// biome-ignore format: this is a table
test.each<Row>([
  ['is done once the node is off', powered('off'), is('done'), off('ovh1')],
  ['does not go by another node', powered('off', { node: 'ovh2' }), is('absent'), off('ovh1')],
  ['is absent while it is up', powered('off'), is('absent', 'still up')],
  ['takes a single node for off after three silent tries', powered('off', { sole: true }), is('done'), silentFor(3)],
  ['does not after two', powered('off', { sole: true }), is('absent'), silentFor(2)],
  ['does not take a silent cluster for a node that is off', powered('off'), UNANSWERED, silentFor(3)],
  ['does not take a silent single node for a rebooted one', powered('rebooted', { sole: true }), UNANSWERED, silentFor(3)],
  ['is absent while a reboot has it away', powered('rebooted'), is('absent', 'unreachable'), off('ovh1')],
  ['counts a boot from one second before the step', powered('rebooted'), is('done'), upFor(61)],
  ['counts none that is older', powered('rebooted'), is('absent', 'has not rebooted'), upFor(62)],
  ['does not take an unknown uptime for a short one', powered('rebooted'), is('absent'), upFor(undefined), FIVE_MINUTES],
  ['calls the order lost after five minutes', powered('rebooted'), is('absent', 'not rebooted', neverBegan), FIVE_MINUTES],
  ['calls a shutdown lost so too', powered('off'), is('absent', 'not shut down', neverBegan), FIVE_MINUTES],
  ['does not a moment before', powered('rebooted'), is('absent'), waited(299_999)],
  ['does not where the node has begun to go down', powered('rebooted'), is('absent'), FIVE_MINUTES, scheduler('stopped')],
  ['does not where the node itself says that it has booted', powered('rebooted'), is('absent'), FIVE_MINUTES, itselfSays(10)],
  ['does not where it names no uptime', powered('rebooted'), is('absent'), FIVE_MINUTES, itselfSays(undefined)],
  ['does not where it is silent', powered('rebooted'), is('absent'), FIVE_MINUTES, apiFails('/nodes/ovh1/services')],
  ['is done in a maintenance, which outlasts the reboot', powered('rebooted'), is('done'), upFor(10), inMaintenance],
  ['does not call a node that is off ready', powered('ready'), is('absent', 'unreachable'), off('ovh1')],
  ['does not take a node that is not listed for a rebooted one', powered('rebooted', { node: 'ovh9' }), is('absent')],
  ['is done once its guests run', powered('rebooted', { starts: [103] }), is('done'), upFor(10)],
  ['waits for them until it is up for three minutes', powered('rebooted', { starts: [103, 110] }), is('absent', 'starts 110'), FIVE_MINUTES, upFor(179)],
  ['then names those that are off', powered('rebooted', { starts: [103, 110] }), is('done', '', { result: { notStarted: [110] } }), FIVE_MINUTES, upFor(180)],
  ['counts no guest that the plan named', withGuest, is('done'), upFor(10), shutDown(103)],
  ['counts the others that went down with it', withGuest, is('done', '', { result: { also: 2 } }), upFor(10), shutDown(110), shutDown(201, 'qmshutdown'), shutDown(111, 'vzstart')],
  ['counts none that was shut down to be moved', withGuest, is('done'), upFor(10), shutDown(110), shutDown(110, 'vzmigrate')],
  ['is ready outside a maintenance, however long it is up', powered('ready'), is('done'), FIVE_MINUTES],
  ['is not in one', powered('ready'), is('absent', 'maintenance'), inMaintenance],
  ['is ready once a guest is home', powered('ready', { arrive: [103] }), is('done', '', { result: { stayed: [] } }), waited(0)],
  ['waits a minute for HA to begin', comesHome, is('absent', 'not begun to move 117'), waited(59_999)],
  ['then names the guest that stayed', comesHome, is('done', '', { result: { stayed: [117] } }), waited(60_000)],
  ['waits longer for one that is on its way', comesHome, is('absent', 'still being moved'), underHa(117, { crmState: 'relocate' })],
])('the probe node-power %s', (_name, probe, answer, ...given) =>
  expectProbeAnswer(probe, answer, scheduler('running'), itselfSays(864_000), ...given),
);

test('the probe node-power keeps both what is off and what else went down', () =>
  expectProbeAnswer(
    powered('rebooted', { starts: [110], goes: [103] }),
    is('done', '', { result: { also: 1, notStarted: [110] } }),
    scheduler('running'),
    itselfSays(864_000),
    FIVE_MINUTES,
    upFor(180),
    shutDown(110),
  ));

const entry = (want: Record<string, string> | null) =>
  ({ kind: 'ha-entry', of: 'resources', id: 'ct:103', want }) as const;
const ENTRY = '/cluster/ha/resources/ct:103';
const has = (settings: object) => api(ENTRY, settings);

// biome-ignore format: this is a table
test.each<Row>([
  ['is absent without the entry', entry({}), is('absent')],
  ['is so where it is to be gone', entry(null), is('already')],
  ['is absent while that one is there', entry(null), is('absent'), has({})],
  ['does not take an unread entry for none', entry(null), UNANSWERED, apiFails(ENTRY)],
  ['is done with our mark', entry({ state: 'stopped' }), is('done'), has({ state: 'stopped', comment: OUR_MARK })],
  ['names the setting that differs', entry({ state: 'stopped', group: 'a' }), is('absent', /: state$/), has({ group: 'a', comment: OUR_MARK })],
  ['knows the defaults that Proxmox leaves out', entry({ state: 'started', failback: '1', strict: '0', group: '' }), is('already'), has({ group: null })],
  ['does not take missing failback for none', entry({ failback: '0' }), is('absent'), has({})],
  ['takes "enabled" for "started"', entry({ state: 'started' }), is('already'), has({ state: 'enabled' })],
  ['compares lists in any order, without the priority 0', entry({ nodes: 'b:0,a:10', resources: 'ct:2,ct:1' }), is('already'), has({ nodes: 'a:10, b', resources: 'ct:1,ct:2' })],
  ['tells other priorities apart', entry({ nodes: 'a:1' }), is('absent'), has({ nodes: 'a' })],
])('the probe ha-entry %s', (_name, ...row) => expectProbeAnswer(...row));

const haStopped = { kind: 'ha-stopped', sid: 'ct:103' } as const;

test.each<Row>([
  ['is done once the manager says so', haStopped, is('done'), underHa(103, { crmState: 'stopped' })],
  ['is absent while that is only asked for', haStopped, is('absent'), underHa(103, { requested: 'stopped' })],
  ['does not go by another guest', haStopped, is('absent', 'unknown'), underHa(110, { crmState: 'stopped' })],
])('the probe ha-stopped %s', (_name, ...row) => expectProbeAnswer(...row));

const noout = (value: number) => api('/cluster/ceph/flags/noout', value);

test.each<Row>([
  ['is so where the flag is set', { kind: 'ceph-noout', want: true }, is('already', 'is set'), noout(1)],
  ['is absent where it is not', { kind: 'ceph-noout', want: true }, is('absent', 'not set'), noout(0)],
  ['is so where it is to be unset', { kind: 'ceph-noout', want: false }, is('already'), noout(0)],
])('the probe ceph-noout %s', (_name, ...row) => expectProbeAnswer(...row));

const volid = 'local:vztmpl/a.tar.zst';
const template = { kind: 'template-there', node: 'ovh1', volid } as const;
const lists = (...volids: string[]) =>
  api(
    '/nodes/ovh1/storage/local/content',
    ['local:vztmpl/b', ...volids].map((one) => ({ volid: one })),
  );
const download = (exit: string | undefined) => task('download', exit);

// biome-ignore format: this is a table
test.each<Row>([
  ['is done after our download', template, byTask('done'), download(OK), named, lists(volid)],
  ['asks the storage for its templates', template, is('already'), api('/nodes/ovh1/storage/local/content', (query: { content?: string }) => (query.content === 'vztmpl' ? [{ volid }] : []))],
  ['is already so without one', template, is('already'), lists(volid)],
  ['is absent without the file', template, byTask('absent'), download(OK), named, lists()],
  ['waits for its task', template, byTask('running'), download(RUNS), named],
])('the probe template-there %s', (_name, ...row) => expectProbeAnswer(...row));

const verified = { kind: 'image-verified', node: 'ovh1', volid } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['does not take a file of that name as proof', verified, is('absent'), lists(volid)],
  ['waits for its task', verified, byTask('running'), download(RUNS), named],
  ['is done by it', verified, byTask('done'), download(OK), named],
  ['is partial where another file was there', verified, byTask('partial', 'pvesm free'), download('checksum mismatch: got a, aborting'), named],
  ['is absent where the download had another checksum', verified, byTask('absent'), download('checksum mismatch: got a'), named],
  ['is partial after a kill', verified, byTask('partial', 'tmp_dwnl'), download(KILLED), named],
])('the probe image-verified %s', (_name, ...row) => expectProbeAnswer(...row));

const fits = { kind: 'image-fits', node: 'ovh1', storage: 'local', volid, gib: 4 } as const;
const VOLUME = `/nodes/ovh1/storage/local/content/${volid}`;

test.each<Row>([
  ['is done at just that size', fits, is('done', 'fits'), api(VOLUME, { size: 4 * GIB })],
  ['is absent a byte above', fits, is('absent', 'disk:5'), api(VOLUME, { size: 4 * GIB + 1 })],
  ['leaves an unknown size to Proxmox', fits, is('done', 'unknown'), apiFails(VOLUME)],
])('the probe image-fits %s', (_name, ...row) => expectProbeAnswer(...row));
