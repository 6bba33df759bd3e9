import { test } from 'vitest';
import type { GuestSetting } from '../../../../../src/core/cluster/guest-settings.ts';
import { failure, guest, off, world } from '../../../../support/commands/scenario.ts';
import { NOW } from '../../../../support/commands/fake-cluster-reader.ts';
import {
  apiFails,
  byTask,
  CT,
  config,
  expectProbeAnswer,
  FAILED,
  type Given,
  gone,
  is,
  KILLED,
  named,
  OK,
  OUR_MARK,
  type Row,
  RUNS,
  reads,
  status,
  task,
  UNANSWERED,
  VM,
  waited,
} from '../probe-answers.ts';

const underWay = { underWay: true };
const gaveUp = { gaveUp: true } as const;
const moveFailed = { ...gaveUp, taskError: `${FAILED}\nno room` };
const hiddenFromToken = reads({ vmidFree: async () => false });
const stopped = guest(103, { status: 'stopped' });
const inHa = (state: string, parts: object = {}) => status(103, { ha: { managed: 1, state }, ...parts });
const failedLater = (type: string, parts = {}) => task(type, FAILED, { secondsAgo: 10, who: 'root@pam', ...parts });
const on = { kind: 'guest-running', ...CT, want: true } as const;
const isOff = { ...on, want: false };
const TASKS = [
  [on, ['vzstart', 'vzreboot', 'hastart']],
  [isOff, ['vzstop', 'vzshutdown', 'hastop']],
  [{ ...on, ...VM }, ['qmstart', 'qmreboot', 'qmreset', 'hastart']],
  [{ ...isOff, ...VM }, ['qmstop', 'qmshutdown', 'hastop']],
] as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is done where our task has started it', on, byTask('done'), task('vzstart', OK)],
  ['is already so after a task that failed', on, byTask('already', FAILED), task('vzstart', FAILED)],
  ['is already so without a task', isOff, is('already'), stopped],
  ['is absent while it runs', isOff, is('absent'), task('vzstart', OK)],
  ['does not take a paused VM for a stopped one', { ...isOff, ...VM }, is('absent', 'paused'), status(200, { qmpstatus: 'paused' })],
  ['does not take an unknown state for any', on, is('unknown'), guest(103, { status: 'unknown' })],
  ['is under way while HA has the order', on, byTask('absent', 'HA state stopped', underWay), task('hastart', OK), stopped, inHa('stopped')],
  ['is so without a task too', on, is('absent', '', underWay), stopped, inHa('stopped')],
  ['is not where the order failed', on, byTask('absent'), task('hastart', FAILED), stopped, inHa('stopped')],
  ['is not for a guest that HA does not manage', on, is('absent', /is stopped$/), stopped, status(103, { ha: { managed: 0 } })],
  ['does not speak of a task that ended well', on, byTask('done', /is running$/), task('vzstart', OK)],
  ['says where HA names no state', on, is('already', 'HA state unknown'), status(103, { ha: { managed: 1 } })],
  ['is not once HA has given up', on, is('absent', 'state:disabled', gaveUp), stopped, inHa('error')],
  ['then quotes the start by HA', on, is('absent', FAILED, gaveUp), stopped, inHa('error'), failedLater('vzstart')],
  ['quotes a shutdown by HA too', isOff, is('absent', FAILED, gaveUp), inHa('error'), failedLater('vzshutdown')],
  ['quotes a start while HA tries again', on, is('absent', FAILED, underWay), stopped, inHa('started'), failedLater('vzstart')],
  ['waits for a reboot of a guest that HA gave up before', on, byTask('absent'), task('vzreboot', OK), named, stopped, inHa('error')],
  ['follows a guest off its failed node', on, is('already', 'on ovh2'), off('ovh1'), guest(103, { node: 'ovh2' })],
  ['does not answer while it is still there', isOff, UNANSWERED, off('ovh1')],
  ['knows that no guest does not run', on, is('absent'), gone(103)],
  ['knows that no guest is off', isOff, is('already'), gone(103)],
  ['is unknown where a hidden guest has the number', isOff, is('unknown'), gone(103), hiddenFromToken],
  ['does not take a VM with that number for the container', on, is('unknown'), guest(103, { type: 'qemu' })],
])('the probe guest-running %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>(
  TASKS.flatMap(([probe, types]) =>
    types.map(
      (type): Row => [
        `waits for the task ${type} of a ${probe.type}`,
        probe,
        byTask('running'),
        task(type, RUNS, { node: probe.node, vmid: probe.vmid }),
      ],
    ),
  ),
)('the probe guest-running %s', (_name, ...row) => expectProbeAnswer(...row));

test('the probe guest-running gives up where the start after a reboot has failed', () =>
  expectProbeAnswer(
    { ...on, ...VM },
    byTask('absent', FAILED, gaveUp),
    task('qmreboot', OK),
    named,
    guest(200, { status: 'stopped' }),
    failedLater('qmstart'),
  ));

const rebooted = { kind: 'guest-task', ...CT, task: 'vzreboot' } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is absent without its task', rebooted, is('absent'), task('vzstart', OK)],
  ['waits for it', rebooted, byTask('running'), task('vzreboot', RUNS)],
  ['is done by it', rebooted, byTask('done'), task('vzreboot', OK), stopped],
  ['goes by the task that Proxmox named, not by a later one', rebooted, byTask('absent'), task('vzreboot', FAILED), named, task('vzreboot', OK, { secondsAgo: 1 })],
  ['is partial where a failure has left the guest down', rebooted, byTask('partial'), task('vzreboot', FAILED), stopped],
  ['is absent where the guest is gone after a failure', rebooted, byTask('absent'), task('vzreboot', FAILED), gone(103)],
  ['is unknown after a kill', rebooted, byTask('unknown'), task('vzreboot', KILLED)],
])('the probe guest-task %s', (_name, ...row) => expectProbeAnswer(...row));

const resumed = { kind: 'vm-resumed', ...VM } as const;
const haltsWithin =
  (ms: number): Given =>
  (scenario) => {
    scenario.onWait = (paused) => paused >= ms && status(200, { qmpstatus: 'io-error' })(scenario);
  };

// biome-ignore format: this is a table
test.each<Row>([
  ['is done where it runs after our task', resumed, byTask('done'), task('qmresume', OK)],
  ['is already so without a task', resumed, is('already')],
  ['waits for its task', resumed, byTask('running'), task('qmresume', RUNS)],
  ['gives up where it halts again within ten seconds', resumed, byTask('absent', 'storage space node:ovh3', gaveUp), task('qmresume', OK), haltsWithin(10_000)],
  ['gives up where it is off', resumed, is('absent', 'task list vmid:200', gaveUp), guest(200, { status: 'stopped' })],
  ['does not take an unknown state for any', resumed, is('unknown'), guest(200, { status: 'unknown' })],
  ['is absent without the guest', resumed, is('absent'), gone(200)],
])('the probe vm-resumed %s', (_name, ...row) => expectProbeAnswer(...row));

const moved = { kind: 'guest-moved', ...CT, target: 'ovh2', running: true } as const;
const arrived = guest(103, { node: 'ovh2' });
const migration = (exit: string | undefined, parts = {}) => task('vzmigrate', exit, parts);
const request = task('hamigrate', OK);
const byHa = (exit: string | undefined, secondsAgo = 20) =>
  migration(exit, { secondsAgo, who: 'root@pam', end: { cause: ['no room'] } });
const wasStopped = { result: { stopped: true }, warning: true } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is done where it runs on the target', moved, byTask('done'), migration(OK), arrived],
  ['is already so after a task with problems', moved, byTask('already'), migration(FAILED), arrived],
  ['is already so where the source is off', moved, is('already'), arrived, off('ovh1')],
  ['is done for a guest that was to stay off', { ...moved, running: false }, byTask('done'), migration(OK), arrived, stopped],
  ['waits for the task of a VM', { ...moved, ...VM }, byTask('running'), task('qmigrate', RUNS)],
  ['is absent without a task', moved, is('absent')],
  ['is absent after a failure', moved, byTask('absent', FAILED), migration(FAILED)],
  ['is partial where that has left it down', moved, byTask('partial', 'stopped on ovh1'), migration(FAILED), stopped],
  ['is partial where that has left it down on the target', moved, byTask('partial', /stopped on ovh2$/), migration(KILLED), arrived, stopped],
  ['is partial under the lock on the source', moved, is('partial', 'locked'), status(103, { lock: 'migrate' })],
  ['is partial under the lock on the target', moved, byTask('partial', 'locked'), migration(OK), arrived, stopped, status(103, { lock: 'migrate' })],
  ['warns of half a copy after a kill', moved, byTask('partial', 'storage space node:ovh2'), migration(KILLED)],
  ['is partial under that lock although it runs there', moved, is('partial'), arrived, status(103, { lock: 'migrate' })],
  ['is partial where it is off on the source after a task that ended well', moved, byTask('partial'), migration(OK), stopped],
  ['is done for a guest that was stopped before it moved', moved, byTask('done', 'stays off', wasStopped), migration(OK), arrived, stopped],
  ['is so where HA keeps it off', moved, byTask('done', '', wasStopped), request, arrived, stopped, inHa('stopped')],
  ['is so where HA has it disabled', moved, byTask('done', '', wasStopped), request, arrived, stopped, inHa('disabled')],
  ['gives up on one that stopped on the target', moved, byTask('partial', 'stopped there', gaveUp), migration(OK, { end: { result: { away: 5 } } }), arrived, stopped],
  ['is under way while HA moves it', moved, byTask('absent', '', underWay), request, named, inHa('relocate'), byHa(FAILED)],
  ['is under way while HA has stopped it for that', moved, is('absent', '', underWay), stopped, inHa('started')],
  ['is under way while HA has yet to start it', moved, byTask('absent', '', underWay), request, arrived, stopped, inHa('started')],
  ['is partial once HA has given up there', moved, byTask('partial'), request, arrived, stopped, inHa('error')],
  ['is under way while HA migrates it', moved, is('absent', 'HA state migrate', underWay), inHa('migrate')],
  ['is under way while HA has it locked on the target', moved, is('absent', '', underWay), arrived, inHa('started', { lock: 'migrate' })],
  ['is under way where it is down and HA names no state', moved, is('absent', 'HA state unknown', underWay), stopped, status(103, { ha: { managed: 1 } })],
  ['is not for a guest that HA does not manage', moved, is('partial', /ovh1$/), stopped, status(103, { ha: { managed: 0 } })],
  ['does not blame HA for such a guest', moved, byTask('absent', /ovh1$/), request, named, byHa(FAILED)],
  ['is partial where a move by HA has left the lock', moved, byTask('partial', 'locked', moveFailed), request, named, inHa('started', { lock: 'migrate' }), byHa(FAILED)],
  ['is absent for a guest that was to stay off and has not moved', { ...moved, running: false }, is('absent'), stopped],
  ['is partial where it is off on the target without a task', moved, is('partial'), arrived, stopped],
  ['does not take a VM with that number for the container', moved, is('unknown'), arrived, guest(103, { type: 'qemu' })],
  ['is absent before HA begins', moved, byTask('absent'), request, named, inHa('started')],
  ['gives up where the move by HA has failed', moved, byTask('absent', `${FAILED}\nno room`, moveFailed), request, named, inHa('started'), byHa(FAILED)],
  ['gives up where HA cannot start it on the target', moved, byTask('partial', FAILED, gaveUp), request, named, arrived, stopped, inHa('error'), failedLater('vzstart', { node: 'ovh2' })],
  ['gives up where HA has then taken it back', moved, byTask('absent', 'did not start on ovh2', gaveUp), request, named, byHa(OK), inHa('started'), failedLater('vzstart', { node: 'ovh2' })],
  ['does not for a move from before the request', moved, byTask('absent'), request, named, inHa('started'), byHa(FAILED, 31)],
  ['does not once the guest has arrived', moved, byTask('done'), request, named, inHa('started'), byHa(FAILED), arrived],
  ['does not where that move ended well', moved, byTask('absent'), request, named, inHa('started'), byHa(OK)],
  ['does not while HA tries again', moved, byTask('absent'), request, named, inHa('started'), byHa(FAILED), byHa(RUNS, 10)],
  ['does not where HA was not asked', moved, byTask('absent'), migration(OK), named, inHa('started'), byHa(FAILED)],
  ['does not take an unknown state for any', moved, is('unknown'), arrived, guest(103, { status: 'unknown' })],
  ['is unknown without the guest', moved, is('unknown'), gone(103)],
])('the probe guest-moved %s', (_name, ...row) => expectProbeAnswer(...row));

const setting = (key: string, value: string) => ({ kind: 'guest-config', ...CT, key, value }) as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is so with that value', setting('protection', '1'), is('already'), config(103, { protection: 1 })],
  ['is absent without it', setting('protection', '1'), is('absent', '(not set)')],
  ['takes a missing switch for one that is off', setting('protection', '0'), is('already')],
  ['takes a missing text for an empty one', setting('tags', ''), is('already')],
  ['compares tags in any order', setting('tags', 'b;a'), is('already'), config(103, { tags: 'a;b' })],
  ['compares notes without their last line feed', setting('description', 'secret'), is('already', 'as wanted'), config(103, { description: 'secret\n' })],
  ['compares any other text as it is', setting('hostname', 'b;a'), is('absent', 'hostname: a;b'), config(103, { hostname: 'a;b' })],
  ['shows no notes', setting('description', 'new'), is('absent', /of before$/), config(103, { description: 'secret' })],
  ['is absent without the guest', setting('protection', '0'), is('absent'), gone(103)],
])('the probe guest-config %s', (_name, ...row) => expectProbeAnswer(...row));

const sizes = { kind: 'guest-settings', ...VM, values: { cores: '4', memory: '' } } as const;
const has = (settings: Record<string, GuestSetting>) => world({ settings: { 200: settings } });

// biome-ignore format: this is a table
test.each<Row>([
  ['is so where all values hold', sizes, is('already', '(default)', { result: { waiting: [] } }), has({ cores: { now: '4' } })],
  ['is absent where one differs', sizes, is('absent'), has({ cores: { now: '4' }, memory: { now: '1' } })],
  ['is absent where another value is pending', sizes, is('absent', 'cores 2'), has({ cores: { now: '4', next: '2' } })],
  ['is unknown without the guest', sizes, is('unknown'), gone(200)],
])('the probe guest-settings %s', (_name, ...row) => expectProbeAnswer(...row));

test('the probe guest-settings names those that wait, and has the call made again', () =>
  expectProbeAnswer(
    sizes,
    is('already', '', { result: { waiting: ['memory'] }, again: true }),
    has({ cores: { now: '4' }, memory: { now: '1', next: null } }),
  ));

const upid = `UPID:ovh1:00000001:00000001:${(NOW / 1000 - 30).toString(16).toUpperCase()}:vzdump:103:bascule@pve!bot:`;
const ended = { kind: 'task-ended', node: 'ovh1', guest: 103, upid } as const;

test.each<Row>([
  ['is absent while the task runs', ended, is('absent'), task('vzdump', RUNS)],
  ['is so once it has ended, in any way', ended, is('already', KILLED), task('vzdump', KILLED)],
])('the probe task-ended %s', (_name, ...row) => expectProbeAnswer(...row));

const addressed = {
  kind: 'ct-addressed',
  node: 'ovh1',
  vmid: 103,
  card: 'eth0',
  families: [4, 6],
  seconds: 90,
} as const;
const leased = (...addresses: string[]) => reads({ containerInterfaces: async () => [{ name: 'eth0', addresses }] });
const [V4, V6] = ['10.1.0.9/24', 'fd00::9/64'];
const found = (...addresses: string[]) => ({ result: { addresses, failed: null } });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done with an address of each family', addressed, byTask('done', '', found(V4, V6)), task('vzstart', OK), leased(V4, V6)],
  ['needs only the families that are asked for', { ...addressed, families: [4] }, is('already', '', found(V4)), leased(V4)],
  ['waits for the second until its time is up', addressed, is('absent', '', underWay), leased(V4), waited(89_999)],
  ['then says what there is', addressed, is('already', '', found(V6)), leased(V6), waited(90_000)],
  ['then says that nothing was read', addressed, is('already', '', { result: { addresses: null, failed: 'timeout' } }), reads({ containerInterfaces: async () => failure() }), waited(90_000)],
  ['is absent while the container is off', addressed, is('absent'), stopped, waited(90_000)],
])('the probe ct-addressed %s', (_name, ...row) => expectProbeAnswer(...row));

const created = { kind: 'ct-created', node: 'ovh1', vmid: 103 } as const;
const marked = (vmid = 103) => config(vmid, { description: OUR_MARK });
const creation = (exit: string | undefined) => task('vzcreate', exit);
const halfMade = (parts: object = {}) => config(103, { lock: 'create', ...parts });
const locked = { locked: true };

// biome-ignore format: this is a table
test.each<Row>([
  ['is done with our mark and a task that ended well', created, byTask('done'), creation(OK), marked()],
  ['waits for its task', created, byTask('running'), creation(RUNS), marked()],
  ['is partial with our mark after a kill', created, byTask('partial'), creation(KILLED), marked()],
  ['is unknown with our mark alone', created, is('unknown'), marked()],
  ['is the guest of another without the mark', created, byTask('already'), creation(FAILED)],
  ['is partial under the lock of our task', created, byTask('partial', '', locked), creation(KILLED), halfMade()],
  ['is so with our mark and its settings', created, byTask('partial', '', locked), creation(KILLED), halfMade({ description: OUR_MARK, hostname: 'a' })],
  ['is unknown under a lock without a task', created, is('unknown'), halfMade()],
  ['takes a lock with settings but no mark for that of another', created, byTask('already', 'later create'), creation(FAILED), halfMade({ hostname: 'a' })],
  ['takes one after a later create for that of another', created, byTask('already', 'later create'), creation(FAILED), halfMade(), task('vzcreate', RUNS, { who: 'root@pam', secondsAgo: 29 })],
  ['sees no later create without a lock', created, byTask('already', 'without our mark'), creation(FAILED), config(103, { hostname: 'a' })],
  ['sees none without a task of ours', created, is('unknown', 'no task'), halfMade({ hostname: 'a' })],
  ['is absent where only the list still has the guest', created, is('absent'), apiFails('/nodes/ovh1/lxc/103/config', 'not-found')],
  ['is unknown where ours is elsewhere without a task', created, is('unknown'), marked(), arrived],
  ['is absent without guest and task', created, is('absent'), gone(103)],
  ['is absent after a failure', created, byTask('absent'), creation(FAILED), gone(103)],
  ['is unknown where it was made and is gone', created, byTask('unknown'), creation(OK), gone(103)],
  ['is unknown where a kill has left nothing', created, byTask('unknown'), creation(KILLED), gone(103)],
  ['is done where ours has moved since', created, byTask('done', 'moved'), creation(OK), marked(), arrived],
  ['is unknown where ours is elsewhere after a failure', created, byTask('unknown'), creation(FAILED), marked(), arrived],
  ['takes a guest elsewhere without the mark for that of another', created, byTask('already'), creation(OK), arrived],
  ['takes a VM with the number for that of another', created, is('already'), guest(103, { type: 'qemu' })],
])('the probe ct-created %s', (_name, ...row) => expectProbeAnswer(...row));

const vmCreated = { kind: 'vm-created', node: 'ovh3', vmid: 200, settings: {} } as const;
const cloned = (node = 'ovh3') => ({ ...vmCreated, template: { node, vmid: 900 } });
const cloning = (exit: string | undefined, node = 'ovh3') => task('qmclone', exit, { node, vmid: 900 });
const halfCloned = config(200, { lock: 'clone' });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done by its task and our mark', vmCreated, byTask('done'), task('qmcreate', OK), marked(200)],
  ['is done by the task of its template', cloned(), byTask('done'), cloning(OK), marked(200)],
  ['finds that task on the node of the template', cloned('ovh2'), byTask('done', 'on ovh3 carries our mark and'), cloning(OK, 'ovh2'), marked(200)],
  ['waits for that task', cloned(), byTask('running'), cloning(RUNS)],
  ['is partial under the lock beside the template', cloned('ovh2'), byTask('partial', '', locked), cloning(KILLED, 'ovh2'), guest(200, { node: 'ovh2' }), halfCloned],
  ['is unknown under that lock without a task', cloned(), is('unknown', '', locked), halfCloned],
  ['does not take the clone of another run for ours', cloned(), is('absent'), cloning(OK), gone(200)],
  ['is unknown where Proxmox named that task', cloned(), byTask('unknown'), cloning(OK), named, gone(200)],
  ['is absent after a failure', cloned(), byTask('absent'), cloning(FAILED), gone(200)],
])('the probe vm-created %s', (_name, ...row) => expectProbeAnswer(...row));

const restored = { kind: 'guest-restored', ...VM } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is done by its task and our mark', restored, byTask('done'), task('qmrestore', OK), marked(200)],
  ['takes a VM without the mark for ours after a failure', restored, byTask('partial', 'incomplete'), task('qmrestore', FAILED)],
  ['does not call a VM with our mark incomplete', restored, byTask('partial', 'carries our mark'), task('qmrestore', FAILED), marked(200)],
  ['does not after a task that ended well', restored, byTask('already'), task('qmrestore', OK)],
  ['takes a lock with settings for ours', { ...restored, ...CT }, byTask('partial', '', locked), task('vzrestore', KILLED), halfMade({ hostname: 'a' })],
])('the probe guest-restored %s', (_name, ...row) => expectProbeAnswer(...row));

const replaced = { kind: 'guest-replaced', ...CT, identity: 'AA' } as const;
const restoring = (exit: string | undefined) => task('vzrestore', exit);

// biome-ignore format: this is a table
test.each<Row>([
  ['is absent without a task', replaced, is('absent'), marked()],
  ['waits for its task', replaced, byTask('running'), restoring(RUNS)],
  ['is done by it', replaced, byTask('done'), restoring(OK)],
  ['is partial after a kill', replaced, byTask('partial'), restoring(KILLED)],
  ['is partial under the lock', replaced, byTask('partial'), restoring(FAILED), halfMade()],
  ['says that a failure has deleted the guest', replaced, byTask('absent', 'is gone'), restoring(FAILED), gone(103)],
  ['says that it has deleted the disks', replaced, byTask('absent', 'no disks'), restoring(FAILED), config(103, { mp0: '/tank,mp=/a' })],
  ['says that it has deleted nothing', replaced, byTask('absent', 'not touched'), restoring(FAILED), config(103, { rootfs: 'a:subvol-103-disk-0', mp0: '/tank,mp=/a' })],
])('the probe guest-replaced %s', (_name, ...row) => expectProbeAnswer(...row));

const unused = { kind: 'guest-unused', ...CT } as const;
const byRoot = (type: string, secondsAgo = 10) => task(type, OK, { who: 'root@pam', secondsAgo });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done where the guest was only shut down', unused, is('done'), byRoot('vzshutdown')],
  ...['vzstart', 'vzrollback'].map((type): Row => [`is absent after ${type}`, unused, byTask('absent'), byRoot(type)]),
  ...['qmstart', 'qmrollback'].map((type): Row => [`is absent after ${type}`, { ...unused, ...VM }, byTask('absent'), byRoot(type)]),
  ['counts a start in the second of the backup', unused, byTask('absent'), task('vzdump', OK), named, byRoot('vzstart', 30)],
  ['counts none before that', unused, is('done'), task('vzdump', OK), named, byRoot('vzstart', 31)],
])('the probe guest-unused %s', (_name, ...row) => expectProbeAnswer(...row));

const MAC = 'BC:24:11:00:01:03';
const destroyed = { kind: 'guest-gone', ...CT, identity: MAC.toLowerCase() } as const;
const same = config(103, { net0: `name=eth0,hwaddr=${MAC}` });
const destruction = (exit: string | undefined) => task('vzdestroy', exit);
const REFUSALS = ['protection mode enabled', 'CT is locked (backup)', 'container is running', "can't lock file 'a'"];

// biome-ignore format: this is a table
test.each<Row>([
  ['is done once nobody has the number', destroyed, byTask('done'), destruction(OK), gone(103)],
  ['is unknown where a hidden guest has it', destroyed, is('unknown'), gone(103), hiddenFromToken],
  ['waits for its task', destroyed, byTask('running'), destruction(RUNS), gone(103)],
  ['is absent while the guest is there', destroyed, is('absent'), same],
  ['is absent where it has moved', destroyed, is('absent', 'on ovh2'), same, arrived],
  ...REFUSALS.map((exit): Row => [`is absent after "${exit}"`, destroyed, byTask('absent'), destruction(exit), same]),
  ['is partial after any other failure', destroyed, byTask('partial', 'may be deleted'), destruction(FAILED), same],
  ['is absent where a task that ended well has left it', destroyed, byTask('absent'), destruction(OK), same],
  ['takes a VM with the number for another', destroyed, is('already', 'VM 103'), guest(103, { type: 'qemu' })],
  ['names that VM', destroyed, is('already', /ovh1 erp$/), guest(103, { type: 'qemu' }), config(103, { name: 'erp' })],
  ['takes a stranger without a name, under another lock, for another', destroyed, is('already', /ovh1$/), config(103, { lock: 'backup' })],
  ['takes a guest with another card for another', destroyed, is('already', 'shop'), config(103, { hostname: 'shop', net0: 'name=eth0,hwaddr=BC:24:11:00:01:04' })],
  ['knows the guest of this run by its mark', { ...destroyed, identity: 'bascule:{run}' }, is('absent'), marked()],
  ['knows that of an earlier run by its mark', { ...destroyed, identity: 'bascule:r-0' }, is('absent'), config(103, { description: 'bascule:r-0' })],
  ['takes one with another mark for another', { ...destroyed, identity: 'bascule:r-0' }, is('already'), marked()],
  ['is partial where our task has left a locked rest', destroyed, byTask('partial'), destruction(KILLED), config(103, { lock: 'destroyed' })],
  ['is unknown for a half-made guest without a task', destroyed, is('unknown'), halfMade()],
])('the probe guest-gone %s', (_name, ...row) => expectProbeAnswer(...row));
