import { expect, test } from 'vitest';
import { recoverByHand } from '../../../../handlers/operations/by-hand/guests.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import { anywhere, type FakeWorld, job, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import { nodesAllowing, zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';
import { api } from '../../ha/managed-guests.ts';

function recover(more: Partial<FakeWorld> = {}, versionWithoutHa?: string) {
  const world = { ...api(), disksOn: { 110: ['ovh3'] }, ...more };
  world.permissions['/']!.push('VM.Config.Disk', 'VM.PowerMgmt', 'VM.Replicate', 'Datastore.Allocate');
  world.services = versionWithoutHa ? [] : [{ sid: 'ct:110', node: 'ovh1', crmState: 'error', state: 'error' }];
  const config = { rootfs: 'local-zfs:subvol-110-disk-0,size=8G' };
  const zfsSnapshots = async (node: string) =>
    zfsOf([zfsSnapshot('__replicate_110-0_1__', node === 'ovh4' ? 1 : 2, { volume: 'subvol-110-disk-0' })], 110);
  const lostGuest = async () => ({ quorate: true, member: true, config });
  const program = nodesAllowing('guest.rehome');
  const hello = async (node: string) => ({ ...(await program.hello(node)), version: versionWithoutHa ?? '1.17.0' });
  const nodes = { ...program, hello, lostGuest, zfsSnapshots };
  return planOf('ct recover', { vmid: '110' }, world, { nodes });
}

test('recover starts a guest that HA has put on a node without its disks where they are, and needs no seen:', async () => {
  const { title, steps, observations, risks } = await recover();
  expect(risks.map(({ code }) => code)).not.toContain('ha-no-disks');
  expect(title).toBe('Start CT 110 metabase with the disks on ovh3');
  expect(observations).toMatchObject([{ value: 'the disks themselves, not a replica' }]);
  expect(steps.map(({ call }) => call)).toMatchObject([
    { params: { state: 'disabled' } },
    { verb: 'guest.rehome', args: { to: 'ovh3' } },
    { path: '/nodes/ovh3/lxc/110/status/start' },
  ]);
});

test('recover takes the newest copy, says its age, and disables replication before the move', async () => {
  const jobs = [job('110-0', 'ovh1', 'ovh3'), job('110-1', 'ovh1', 'ovh4')];
  const { steps, observations } = await recover({ jobs, disksOn: { 110: ['ovh3', 'ovh4'] } });
  expect(observations).toMatchObject([{ label: 'Disks on ovh4', value: expect.stringContaining('1 h ago') }]);
  expect(steps.map(({ name }) => name)).toEqual([
    'disable',
    'pause-110-0',
    'pause-110-1',
    'move',
    'end-receive',
    'start',
  ]);
});

test('recover returns a guest to its original node if that is up, and elsewhere keeps the lost changes', async () => {
  const homes = [{ ...anywhere('ct:110'), rule: 'home', nodes: [{ name: 'ovh4', priority: 1 }] }];
  const cluster = { homes, jobs: [job('110-0', 'ovh1', 'ovh3')], disksOn: { 110: ['ovh3', 'ovh4'] } };
  expect((await recover(cluster)).intent).toMatchObject({ to: 'ovh4', copy: null, replication: [] });
  const { steps } = await recover({ ...cluster, nodes: withNodesOff(api(), 'ovh4').nodes });
  expect(steps.map(({ name }) => name)).toEqual([
    'disable',
    'pause-110-0',
    'failback-110',
    'move',
    'end-receive',
    'start',
  ]);
});

test('the lines for root end an unfinished receive before the start, on the node with the replica', () => {
  const facts = { guest: { vmid: 110, node: 'ovh1', isNodeUp: true }, replicationJobs: [job('110-0', 'ovh1', 'ovh3')] };
  expect(recoverByHand('lxc')({ target: 'ovh3' }, facts as never)).toMatchObject({
    on: 'ovh3',
    lines: [expect.stringMatching(/pvesm import.*--state started/s)],
  });
});

test.each([['1.18.0', 'move,start']])(
  'outside HA, recover with node program %s gives: %s',
  async (version, expected) => {
    const outcome = await recover({}, version).then(
      ({ steps }) => steps.map(({ name }) => name).join(),
      (error) => error.why,
    );
    expect(outcome).toContain(expected);
  },
);

test('recover goes by the guest’s own disks, and names a local one with another number that must be there too', async () => {
  const { volumes } = parseGuestSetup({
    rootfs: 'local-zfs:subvol-110-disk-0,size=8G',
    mp0: 'local-zfs:subvol-9999-disk-0,mp=/srv,size=8G',
  });
  const guests = api().guests.map((guest) => (guest.vmid === 110 ? { ...guest, volumes } : guest));
  const { intent, observations } = await recover({ guests });
  expect(intent).toMatchObject({ to: 'ovh3' });
  expect(observations.at(-1)).toMatchObject({ value: 'local-zfs:subvol-9999-disk-0', stands: 'among-dangers' });
});
