import { expect, test } from 'vitest';
import {
  breaking,
  type Call,
  CT,
  CT_CONFIG,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  FOLDER,
  failing,
  type Given,
  GONE,
  give,
  HANGING,
  inContainer,
  instead,
  link,
  node,
  type Row,
  STOPPED,
  VOLUME,
} from '../scenario.ts';

/** The settings of guests, their way to another node, HA and backup jobs. */

const members = (ovh2: object): Given => ({
  members: JSON.stringify({
    nodename: 'ovh1',
    cluster: { quorate: 1 },
    nodelist: { ovh1: { id: 1, online: 1, ip: '10.0.0.1' }, ovh2: { id: 2, ...ovh2 } },
  }),
});
const HERE = 'nodes/ovh1/lxc/103.conf';
const THERE = 'nodes/ovh2/lxc/103.conf';

eachTestHasNode({
  ...STOPPED,
  ...members({ online: 0, ip: '10.0.0.2' }),
  [HERE]: CT_CONFIG,
  'nodes/ovh2/lxc': FOLDER,
  'tools/corosync-quorumtool': 'echo "    Nodeid      Votes Name"; echo "0x00000001          1 10.0.0.1 (local)"',
  datasets: `${VOLUME}\tfilesystem\t1\t1\tyes\t/x\t1000\n`,
  snapshots: `${VOLUME}@__replicate_103-0_1795000000__\t1795000000\t1\t1\t7\t0\n`,
  jobs: JSON.stringify({ nightly: { vmid: '103', schedule: '02:00' } }),
});

const [vmid, marker, type] = [103, 'bascule:run-1', 'lxc'];
const NO_QUORUM = failing('no quorum');
const marked = (lines: string): Given => ({ [CT]: `#${marker}\n${CT_CONFIG}${lines}\n` });
const FEATURES: Call = ['ct.features', { vmid, nesting: true }];
const DETACH: Call = ['ct.detach', { vmid, marker }];
const QUOTA: Call = ['ct.quota', { vmid, disk: 'rootfs', mib: 1024 }];
const PORTS: Call = ['ct.ports', { vmid, wanted: [80] }];
const RUNNING: Given = { state: 'RUNNING\n' };

// biome-ignore format: this is a table
test.each<Row>([
  ['features that pct refuses are not reported as set', { 'tools/pct': NO_QUORUM }, FEATURES, 'refused: pct said: no quorum'],
  ['features are in doubt when pct hangs', { 'tools/pct': HANGING }, FEATURES, 'in-doubt: it took too long'],
  ['a locked copy keeps its hook script', marked('hookscript: local:x\nlock: backup'), DETACH, 'conflict: it is locked (backup)'],
  ['a hook script that pct keeps is not reported as removed', { ...marked('hookscript: local:x'), 'tools/pct': NO_QUORUM }, DETACH, 'refused: pct said: no quorum'],
  ['the lock of a create that pct keeps is not reported as removed', { ...marked('lock: create'), 'tools/pct': NO_QUORUM }, ['ct.unlock', { vmid, marker }], 'refused: pct said: no quorum'],
  ['a task of another node is not stopped', {}, ['task.stop', { vmid, upid: 'UPID:ovh2:00001000:00002000:6AFD88C0:vzstart:103:root@pam:' }], 'forbidden: it is a task of ovh2'],
  ['a quota that cannot be read is not taken for none', instead('zfs', 'get', failing('I/O error')), QUOTA, 'unavailable: zfs said: I/O error'],
  ['a quota that zfs refuses is not reported as set', instead('zfs', 'set', failing('I/O error')), QUOTA, 'refused: zfs said: I/O error'],
  ['no quota is set on a storage that Proxmox does not know', { [CT]: 'rootfs: gone:subvol-103-disk-0\n' }, QUOTA, 'unavailable: has no storage gone'],
  ['no quota is set on a storage of other nodes', { 'machine/etc/pve/storage.cfg': 'zfspool: local-zfs\n\tpool rpool/data\n\tnodes ovh2\n' }, QUOTA, 'not-found: is not a ZFS volume of this node'],
  ['a port on which nothing listens within a minute fails the check', { ...RUNNING, ...inContainer('grep', 'exit 1') }, PORTS, 'refused: listens on port 80'],
  ['a container without grep is not taken for one without ports', { ...RUNNING, ...inContainer('grep', 'exit 127') }, PORTS, 'unavailable: has no grep'],
  ['a grep that hangs is not taken for no ports', { ...RUNNING, ...inContainer('grep', 'exit 124') }, PORTS, 'unavailable: it took too long'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('no lock is removed while the running tasks cannot be read', () =>
  expectRefusal(['ct.unlock', { vmid, marker }], 'unavailable: active cannot be read', {
    ...marked('lock: create'),
    'tasks/active': link('elsewhere'),
  }));

test('no lock is removed when the list of tasks fails at its end', () =>
  expectRefusal(['ct.unlock', { vmid, marker }], 'unavailable: active cannot be read', {
    ...marked('lock: create'),
    'tasks/active': '',
    ...breaking('close', 'tasks/active'),
  }));

test('the lock of a task that pct keeps is not reported as removed', () =>
  expectRefusal(['guest.unlock', { vmid, type, lock: 'backup' }], 'refused: pct said: no quorum', {
    [HERE]: 'lock: backup\n',
    'tools/pct': NO_QUORUM,
  }));

test('no quota is set on the disk of another guest', () =>
  expectRefusal(QUOTA, 'not-found: is no ZFS volume of its own', {
    [CT]: 'rootfs: local-zfs:subvol-104-disk-0\n',
    datasets: 'rpool/data/subvol-104-disk-0\tfilesystem\t1\t1\tyes\t/x\t1000\n',
  }));

test('no quota is set on a copy of the volume in another place', () =>
  expectRefusal(QUOTA, 'not-found: is not a ZFS volume of this node', {
    datasets: 'rpool/backup/subvol-103-disk-0\tfilesystem\t1\t1\tyes\t/x\t1000\n',
  }));

test('a quota that Proxmox has not noted is in doubt', () =>
  expectFailure(QUOTA, 'in-doubt: pct said: no quorum', { 'tools/pct': NO_QUORUM }));

const LOST: Given = { [HERE]: GONE, [THERE]: CT_CONFIG };
const ADOPT: Call = ['guest.adopt', { vmid, type, from: 'ovh2' }];
const RETURN: Call = ['guest.return', { vmid, type, to: 'ovh2' }];
const REHOME: Call = ['guest.rehome', { vmid, type, to: 'ovh2' }];
const ONLINE = members({ online: 1 });

// biome-ignore format: this is a table
test.each<Row>([
  ['no guest is taken over while corosync cannot be asked', { ...LOST, 'tools/corosync-quorumtool': failing('no service') }, ADOPT, 'unavailable: corosync-quorumtool said: no service'],
  ['no guest is taken over from a node that has no address to ping', { ...LOST, ...members({ online: 0 }) }, ADOPT, 'unavailable: the addresses of ovh2 are not known'],
  ['a config that cannot be moved is not reported as moved', { ...LOST, ...breaking('rename', THERE) }, ADOPT, 'refused: cannot be moved'],
  ['no guest is given to a node that the cluster does not have', { 'nodes/ovh9/lxc': FOLDER }, ['guest.return', { vmid, type, to: 'ovh9' }], 'not-found: there is no node ovh9'],
  ['no guest is given back that is not here', { [HERE]: GONE }, RETURN, 'not-found: there is no $NODE/nodes/ovh1/lxc/103.conf'],
  ['no guest is given back whose writes ZFS cannot tell', { [CT]: 'hostname: web\n', datasets: '' }, RETURN, 'conflict: it has no ZFS volume on this node'],
  ['no guest is given back that was never replicated', { snapshots: `${VOLUME}@manual\t1795000000\t1\t1\t7\t0\n` }, RETURN, 'conflict: was never replicated'],
  ['no guest is given back while its snapshots are unknown', instead('zfs', 'snapshot', failing('I/O error')), RETURN, 'unavailable: zfs said: I/O error'],
  ['bytes written that ZFS does not tell are not zero', { written: '-\n' }, RETURN, 'unavailable: zfs said'],
  ['no guest is moved to a node that is off', {}, REHOME, 'conflict: ovh2 is not online'],
  ['no locked guest is moved', { ...ONLINE, [HERE]: `${CT_CONFIG}lock: migrate\n` }, REHOME, 'conflict: it is locked (migrate)'],
  ['a storage that gives no list is not taken for one without the disk', { ...ONLINE, 'tools/pvesh': 'echo {}' }, REHOME, 'unavailable: printed no list of disks'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('a config that appears here while the other node is pinged is not overwritten', async () => {
  await give({ ...LOST, 'tools/ping': `echo 'hostname: other' > $NODE/${HERE}; exit 1` });
  await expectFailure(ADOPT, 'conflict: 103.conf already');
  expect([node.read(HERE), node.read(THERE)]).toEqual(['hostname: other\n', CT_CONFIG]);
});

/** A create of the bot that was killed after it had written its lock. No process has that id. */
const KILLED_CREATE: Given = {
  'nodes/ovh1/qemu-server/150.conf': 'lock: create\n',
  'tasks/active': 'UPID:ovh1:0FFFFFFF:00000001:00000001:qmcreate:150:bascule@pve!operate: 0\n',
};
const DISCARD: Call = ['vm.discard', { vmid: 150, marker, storage: 'tank' }];
const SET_RULE: Call = ['ha.rule', { rule: 'web', guests: ['ct:103'], nodes: 'ovh1', strict: true }];
const haRule = (type: string, affinity: string): Given => ({
  'ha/rules.cfg': `${type}: web\n\taffinity ${affinity}\n\tnodes ovh3\n\tresources ct:103\n`,
});
const MAINTENANCE: Call = ['node.maintenance', { on: true }];
const SCHEDULE: Call = ['backup.schedule', { job: 'nightly', was: '02:00', schedule: '03:00' }];
const ADD: Call = [
  'backup.add',
  { job: 'web', schedule: '03:00', storage: 'pbs', keep: 'keep-last=1', vmids: [vmid], marker },
];
const DUMPDIR: Given = { jobs: JSON.stringify({ nightly: { vmid: '103', schedule: '02:00', dumpdir: '/root' } }) };

// biome-ignore format: this is a table
test.each<Row>([
  ['a VM that qm keeps is not reported as removed', { ...KILLED_CREATE, 'tools/pvesh': 'echo []', 'tools/qm': NO_QUORUM }, DISCARD, 'refused: qm said: no quorum'],
  ['no VM is removed that has been started', { ...KILLED_CREATE, 'tools/pvesh': 'echo []', 'vmpids/150.pid': '4711\n' }, DISCARD, 'forbidden: has been started'],
  ['no VM is removed while its disks are unknown', { ...KILLED_CREATE, 'tools/pvesh': 'echo {}' }, DISCARD, 'unavailable: printed no list of disks'],
  ['a guest that HA refuses is not reported as added', { 'no-quorum': '' }, ['ha.add', { vmid, type: 'ct', state: 'started', marker }], 'refused: no quorum'],
  ['a rule that lists the nodes to avoid does not get the nodes to prefer', haRule('node-affinity', 'negative'), SET_RULE, 'conflict: not a rule of preferred nodes'],
  ['a rule that lists the nodes to avoid is not removed', haRule('node-affinity', 'negative'), ['ha.rule', { rule: 'web', guests: [] }], 'conflict: not a rule of preferred nodes'],
  ['a rule of an unknown affinity is not changed', haRule('node-affinity', 'weighted'), SET_RULE, 'conflict: not a rule of preferred nodes'],
  ['a rule that keeps guests together is not removed', haRule('resource-affinity', 'positive'), ['ha.rule', { rule: 'web', guests: [] }], 'conflict: not a rule of preferred nodes'],
  ['a damaged status of HA is not taken for no maintenance', { manager_status: '{' }, MAINTENANCE, 'unavailable: the status of HA cannot be read'],
  ['a queue of HA that cannot be read is not taken for an empty one', { crm_commands: link('elsewhere') }, MAINTENANCE, 'unavailable: crm_commands cannot be read'],
  ['a noout that Ceph refuses is not reported as set', { 'tools/pvesh': `[ $1 = get ] && exec echo 0; ${NO_QUORUM}` }, ['ceph.noout', { on: true }], 'refused: pvesh said: no quorum'],
  ['a backup job that writes to a folder of the node is not rescheduled', DUMPDIR, SCHEDULE, 'forbidden: it writes to a folder of the node'],
  ['a schedule that Proxmox refuses is not reported as set', { 'no-quorum': '' }, SCHEDULE, 'refused: no quorum'],
  ['a backup job that Proxmox refuses is not reported as made', { 'no-quorum': '' }, ADD, 'refused: no quorum'],
  ['a list of jobs that cannot be read is not taken for an empty one', instead('pvesh', 'get', 'echo {}'), ADD, 'unavailable: pvesh printed no list'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('a job that cannot be read is not taken for one without guests', () =>
  expectRefusal(
    ['backup.cover', { job: 'nightly', vmids: [104], join: true }],
    'unavailable: pvesh printed no job',
    instead('pvesh', 'get', 'echo []'),
  ));
