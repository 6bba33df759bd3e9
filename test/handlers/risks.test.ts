import { describe, expect, test } from 'vitest';
import type { ChangeCommand } from '../../src/core/commands/command.ts';
import { isApiCall, type Plan, planFingerprint } from '../../src/core/plans/plan.ts';
import { commandNamed, defaults, planOf } from '../support/commands/call-command.ts';
import { fourNodes, GIB, job, NOW, snapshot } from '../support/commands/fake-cluster-reader.ts';

/** What Proxmox is told by the first step. */
const paramsOf = ({ steps: [first] }: Plan) => (first && isApiCall(first.call) ? first.call.params : {});

describe('risks', () => {
  const codes = (plan: Plan) => plan.risks.map((risk) => risk.code);

  test('stopping an HA-managed guest says that HA will keep it down', async () => {
    const world = fourNodes();
    world.services = [{ sid: 'ct:103', node: 'ovh1', crmState: 'started', state: 'started', requested: 'started' }];
    const plan = await planOf('ct stop', { vmid: '103' }, world);
    expect(plan.risks).toEqual([
      {
        code: 'ha-managed',
        vmid: 103,
        says: 'HA keeps the guest off until somebody starts it: its wanted state becomes "stopped".',
      },
    ]);
    const reboot = await planOf('ct reboot', { vmid: '103' }, world);
    expect(reboot.risks[0]?.says).toContain('HA manages this guest, and may start it again by itself.');
    world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
    const start = await planOf('ct start', { vmid: '103' }, world);
    expect((commandNamed('ct start') as ChangeCommand).preview(start).lines?.join()).toContain('HA starts the guest');
  });

  test('a production tag and a cluster without a spare node are dangers of a stop', async () => {
    const world = fourNodes();
    world.nodes[3] = { ...world.nodes[3]!, online: false };
    expect(codes(await planOf('ct stop', { vmid: '117' }, world))).toEqual(['prod-tag', 'quorum-margin-0']);
  });

  test('destroying names HA, copies and the missing backup', async () => {
    const world = fourNodes();
    world.services = [{ sid: 'ct:110', node: 'ovh1' }];
    world.jobs = [job('110-0', 'ovh1', 'ovh3'), job('110-1', 'ovh1', 'ovh4')];
    world.states = world.jobs.map(({ id, target }) => ({ ...world.states[0]!, id, target, guest: 110 }));
    world.backups = [];
    const plan = await planOf('ct destroy', { vmid: '110', confirm: '110' }, world);
    expect(codes(plan)).toEqual(['ha-managed', 'replicated', 'no-recent-backup']);
    expect(plan.risks[1]?.says).toBe('The replica on ovh3 and ovh4 is deleted first, which takes a few minutes.');
    expect(plan.risks[2]?.says).toBe('No backup was found.');
    expect(plan.observations.map(({ label }) => label)).not.toContain('Last successful backup');
    expect(plan.target.identity).toBe('BC:24:11:00:01:10');
  });

  test('a backup of yesterday is recent, one of the day before or a broken one is not', async () => {
    const world = fourNodes();
    const destroy = () => planOf('ct destroy', { vmid: '110', confirm: '110' }, world);
    const aged = (hours: number) => (world.backups = [{ ...world.backups[0]!, at: NOW / 1000 - hours * 3600 }]);
    aged(25);
    expect(codes(await destroy())).toEqual([]);
    aged(27);
    expect((await destroy()).risks).toEqual([
      { code: 'no-recent-backup', says: 'The last successful backup is 1 d 3 h old.' },
    ]);
    world.backups = [{ ...world.backups[0]!, at: NOW / 1000, verified: 'failed' }];
    expect((await destroy()).risks[0]?.says).toBe('No usable backup was found.');
    world.broken.backups = 'no right to see them';
    expect((await destroy()).risks[0]?.says).toBe('Whether there is a backup is unknown.');
  });

  test('removing the last copy says so, removing one of two does not', async () => {
    const world = fourNodes();
    expect(codes(await planOf('replication remove', { job: '103-0' }, world))).toEqual(['last-replica']);
    world.jobs.push(job('103-1', 'ovh1', 'ovh4'));
    expect(codes(await planOf('replication remove', { job: '103-0' }, world))).toEqual([]);
  });

  test('disabling a job asks no node that is down, so that a rescue is fast', async () => {
    const world = fourNodes();
    world.nodes[0] = { ...world.nodes[0]!, online: false };
    const plan = await planOf('replication disable', { job: '103-0' }, world);
    expect(world.asked.filter((name) => /Detail|Configured|State|storages|disksOf/.test(name))).toEqual([]);
    expect(plan.guests).toMatchObject([{ vmid: 103, protected: 'unknown' }]);
  });

  test('enabling a job that has not run from this side warns that it overwrites the target', async () => {
    const world = fourNodes();
    world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true })];
    expect(codes(await planOf('replication enable', { job: '103-0' }, world))).toEqual([]);
    world.states = [{ ...world.states[0]!, lastSync: 0 }];
    expect(codes(await planOf('replication enable', { job: '103-0' }, world))).toEqual(['overwrites-target']);
  });

  test('a rollback says what is lost, what stops, and that protection does not help', async () => {
    const world = fourNodes();
    const roll = (options = {}) =>
      planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade', ...options }, world);
    world.guests[0] = { ...world.guests[0]!, protection: true };
    world.services = [{ sid: 'ct:103', node: 'ovh1', state: 'started' }];
    const plan = await roll();
    expect(codes(plan)).toEqual([
      'loses-changes',
      'configuration-back',
      'protection-no-help',
      'running',
      'ha-managed',
      'replication-restarts',
    ]);
    expect(plan.target.protected).toBe(true);
    expect(plan.risks[0]?.says).toContain('since Sun 15 Nov 09:02');
    expect((await roll({ start: 'no' })).steps.map((step) => step.name)).toEqual(['rollback']);
    world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
    expect(codes(await roll())).not.toContain('running');
    expect((await roll()).steps.map((step) => step.name)).toEqual(['rollback']);
    expect((await roll({ start: 'yes' })).steps.map((step) => step.name)).toEqual(['rollback', 'start']);
  });

  test('a copy that is older than the snapshot loses nothing; one whose age is unknown may', async () => {
    const world = fourNodes();
    const roll = () => planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade' }, world);
    world.states = [{ ...world.states[0]!, lastSync: NOW / 1000 - 6 * 3600 }];
    expect(codes(await roll())).not.toContain('replication-restarts');
    world.broken.replicationState = 'the node is silent';
    expect(codes(await roll())).toContain('replication-restarts');
  });

  test('off ZFS an older snapshot can be gone back to; where the storages are hidden Proxmox decides', async () => {
    const world = fourNodes();
    const roll = () => planOf('snapshot rollback', { vmid: '103', snapshot: 'autodaily261114020001' }, world);
    await expect(roll()).rejects.toThrow(/only to the newest/);
    world.broken.storages = 'no right to see them';
    expect((await roll()).guards).not.toContain('newest-snapshot:autodaily261114020001');
    world.broken = {};
    world.storages['ovh1']![0] = { ...world.storages['ovh1']![0]!, type: 'lvmthin' };
    expect(codes(await roll())).toEqual(['loses-changes', 'configuration-back', 'running']);
  });

  test('scheduled snapshots do not stand in the way of a rollback: they go first, and that is said', async () => {
    const world = fourNodes();
    const rules = { ...defaults, snapshots: [{ vmids: [103], tags: [], keep: { hourly: 86_400 } }] };
    const scheduled = (name: string, hours: number) =>
      snapshot(name, hours, { description: 'scheduled hourly\nbascule:abcdefgh' });
    const names = ['bascule-hourly-20261115T0807', 'bascule-hourly-20261115T0907'];
    world.snapshots[103]!.push(...names.map((name, at) => scheduled(name, 3 - at)));
    const roll = () => planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade' }, world);
    const plan = await roll();
    expect(plan.steps.map(({ name }) => name)).toEqual([...names.map((name) => `delete-${name}`), 'rollback', 'start']);
    expect(plan.risks.find(({ code }) => code === 'scheduled-snapshots-lost')?.says).toContain(names.join(', '));
    const card = await planOf('snapshot create', { vmid: '103', snapshot: 'v2' }, world, { defaults: rules });
    expect(card.observations).toContainEqual({
      label: 'Schedule',
      value: 'newer snapshots will follow, and a rollback to this one deletes them',
      stands: 'in-summary',
    });
    world.snapshots[103]!.push(snapshot('by-hand', 1));
    await expect(roll()).rejects.toThrow(/has newer ones: by-hand/);
  });

  test('a VM whose memory was kept runs on from it, without a start of ours', async () => {
    const world = fourNodes();
    world.snapshots[200] = [snapshot('golden', 3, { memory: true })];
    const plan = await planOf('snapshot rollback', { vmid: '200', snapshot: 'golden' }, world);
    expect(plan.steps.map((step) => step.name)).toEqual(['rollback']);
    expect((commandNamed('snapshot rollback') as ChangeCommand).preview(plan).summary).toContain(
      'memory are rolled back',
    );
  });

  test('deleting says whose it is, and that the copies lose it too', async () => {
    const world = fourNodes();
    const remove = (name: string) => planOf('snapshot delete', { vmid: '103', snapshot: name }, world);
    expect(codes(await remove('before-upgrade'))).toEqual(['replicated']);
    expect((await remove('autodaily261114020001')).risks[0]?.says).toContain(
      'A schedule on the node made this snapshot',
    );
    world.snapshots[103]!.push(snapshot('mine', 1));
    world.states = [{ ...world.states[0]!, lastSync: 0, running: true }];
    const plan = await remove('mine');
    expect(codes(plan)).toEqual(['not-made-here', 'replicated', 'replication-may-need-it']);
    expect(plan.observations.at(-1)).toEqual({
      label: 'Replication',
      value: '103-0 runs now; Proxmox waits 10 s for it',
    });
  });

  test('a namesake made since is another snapshot: votes for the old one do not count', async () => {
    const world = fourNodes();
    const remove = () => planOf('snapshot delete', { vmid: '103', snapshot: 'before-upgrade' }, world);
    const before = planFingerprint(await remove());
    world.snapshots[103] = [snapshot('before-upgrade', 1, { description: 'bascule:r-0' })];
    expect(planFingerprint(await remove())).not.toBe(before);
  });

  test('a snapshot on a storage that is nearly full says what it will hold on to', async () => {
    const world = fourNodes();
    world.storages['ovh1']![0] = { ...world.storages['ovh1']![0]!, free: 20 * GIB };
    const plan = await planOf('snapshot create', { vmid: '103', snapshot: 'v3' }, world);
    expect(codes(plan)).toEqual(['little-room']);
    expect(plan.observations).toContainEqual({ label: 'Free', value: 'local-zfs 20 GiB' });
    expect(paramsOf(plan)['description']).toBe('bascule:{run}');
  });

  test('a snapshot is said to be replicated only by a job that is not disabled', async () => {
    const world = fourNodes();
    world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true }), job('103-1', 'ovh1', 'ovh4')];
    const plan = await planOf('snapshot create', { vmid: '103', snapshot: 'v3' }, world);
    expect(plan.intent['copies']).toBe('103-1 to ovh4');
  });

  test('the number of a removed job is taken until it is gone', async () => {
    const world = fourNodes();
    world.jobs = [job('110-0', 'ovh1', 'ovh2', { removing: true })];
    const around = { reserved: ['replication/off/110-1'] };
    const plan = await planOf('replication add', { vmid: '110', target: 'ovh3' }, world, around);
    expect(plan.intent['job']).toBe('110-2');
  });

  test('a VM is replicated without its CD, its cloud-init disk and excluded devices of the host', async () => {
    const world = fourNodes();
    const volume = (key: string, volid: string, storage?: string) => ({ key, volid, storage, replicate: true });
    const device = volume('scsi1', '/dev/disk/by-id/x');
    const vm = world.guests[3]!;
    world.guests[3] = { ...vm, volumes: [device] };
    await expect(planOf('replication add', { vmid: '200', target: 'ovh4' }, world)).rejects.toThrow(
      'scsi1 is a bind or device mount (/dev/disk/by-id/x), which cannot be replicated',
    );
    world.guests[3] = {
      ...vm,
      volumes: [
        volume('ide2', 'local:iso/debian-13.iso', 'local'),
        volume('ide0', 'local-zfs:vm-200-cloudinit', 'local-zfs'),
        volume('sata0', 'none'),
        { ...device, replicate: false },
        volume('scsi0', 'local-zfs:vm-200-disk-0', 'local-zfs'),
      ],
    };
    const plan = await planOf('replication add', { vmid: '200', target: 'ovh4' }, world);
    expect(plan.intent['storages']).toEqual(['local-zfs']);
  });

  test('rights that cannot be read are shown, not assumed', async () => {
    const world = fourNodes();
    world.permissions = {};
    const plan = await planOf('replication add', { vmid: '110', target: 'ovh3' }, world);
    expect(plan.observations.at(-1)).toEqual({
      label: 'Token rights',
      value: 'not checked: the token cannot read its own rights',
    });
  });
});
