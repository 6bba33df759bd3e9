import { test } from 'vitest';
import { fourNodes, job } from '../../../../support/commands/fake-cluster-reader.ts';
import {
  ceph,
  failure,
  itsJob,
  off,
  storage,
  unanswered,
  underHa,
  world,
} from '../../../../support/commands/scenario.ts';
import { expectProbeAnswer, gaveUp, is, type Row, reads, UNANSWERED } from '../probe-answers.ts';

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
  ['waits for a manager that stood by', { ...withOsds, cephDaemons: { mgr: 2 } }, is('absent', '1 of its 2'), ceph({ up: { mgr: 1 } })],
  ['leaves the loss of all managers to the check before a reboot', { ...withOsds, cephDaemons: { mgr: 2 } }, is('done'), ceph({ up: { mgr: 0 }, doubts: ['MGR_DOWN'] })],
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
