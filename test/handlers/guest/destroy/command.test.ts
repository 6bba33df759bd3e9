import { describe, expect, test } from 'vitest';
import { isApiCall, type Plan } from '../../../../src/core/plans/plan.ts';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { expectPlan, typed } from '../../../support/commands/command-cases.ts';
import { fourNodes, job, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { dangerCodes } from '../../../support/commands/outcomes.ts';
import { asIs, expectRefusedWithAdvice, ofGuest, type RefusalRow } from '../../../support/commands/refusal-cases.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import { guest, scenarioWith } from '../../../support/commands/scenario.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { withRounds } from '../../../support/fakes/replication-rounds.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { PVE_WITH_AND_WITHOUT_UIDS } from '../../../support/setup/extent.ts';

const calls = ({ steps }: Plan) => steps.map(({ call }) => (isApiCall(call) ? `${call.method} ${call.path}` : ''));
const destroying = (world = fourNodes(), more = {}) => planOf('ct destroy', { vmid: '110', ...more }, world);
const lastCall = ({ steps }: Plan) => steps.at(-1)!.call;

describe('the plan to destroy a container', () => {
  test('destroy deletes the replicas first, then the container', async () => {
    const world = fourNodes();
    world.jobs = [job('110-0', 'ovh1', 'ovh3'), job('110-1', 'ovh1', 'ovh4')];
    expect(calls(await destroying(world))).toEqual([
      'DELETE /cluster/replication/110-0',
      'DELETE /cluster/replication/110-1',
      'DELETE /nodes/ovh1/lxc/110',
    ]);
  });

  test('destroy keeps the backups of the guest', () =>
    expectPlan('ct destroy', { result: { lines: [/^The backups are kept/] } }, typed({ vmid: '110' })));

  test('with the target of a replica off, it is refused, and leaving the replica is offered', async () => {
    const world = fourNodes();
    world.jobs = [job('110-0', 'ovh1', 'ovh4')];
    world.nodes[3] = { ...world.nodes[3]!, online: false };
    const refusal = await refusalOf('ct destroy', { vmid: '110' }, world);
    expect(refusal.why).toBe('The replica on ovh4 cannot be deleted now: ovh4 is unreachable');
    expect(refusal.next).toContain('ct destroy vmid:110 replicas:leave');
    const left = await destroying(world, { replicas: 'leave' });
    expect(calls(left)).toEqual(['DELETE /nodes/ovh1/lxc/110']);
    expect(left.risks.map(({ says }) => says)).toContain('The replica on ovh4 stays: delete it by hand.');
  });

  test('after a failover it says that the node that failed has newer data, which is deleted too', async () => {
    const world = fourNodes();
    world.jobs = [job('110-0', 'ovh1', 'ovh3')];
    const state = { ...world.states[0]!, id: '110-0', guest: 110 };
    const says = async (more = {}) => (await destroying(world, more)).risks.map((risk) => risk.says).join(' ');
    world.states = [{ ...state, ...copiedAt(0) }];
    expect(await says()).toContain('ovh3 may have the only copy of the last changes');
    expect(await says({ replicas: 'leave' })).not.toContain('the only copy of the last');
    world.states = [state];
    expect(await says()).not.toContain('the only copy of the last');
  });

  test('a disk with its number that is not in its configuration stays, and is named', async () => {
    const world = fourNodes();
    world.strays = { 110: ['tank:subvol-110-disk-7'] };
    const plan = await destroying(world);
    expect(plan.observations).toContainEqual({
      label: 'not deleted',
      value: 'tank:subvol-110-disk-7: not in its configuration',
    });
    expect(lastCall(plan)).toMatchObject({ params: { purge: 1 } });
    expect(lastCall(plan)).not.toHaveProperty('params.destroy-unreferenced-disks');
  });

  test('after a cut-off create, the disks with its number stay too, since one may be older', async () => {
    const { world } = scenarioWith(guest(110, { volumes: [] }));
    const volids = ['local-zfs:subvol-110-disk-0', 'local-zfs:subvol-110-disk-1'];
    world.strays = { 110: volids };
    const plan = await destroying(world);
    expect(plan.observations[0]).toEqual({ label: 'Disks', value: 'none' });
    expect(plan.intent).toMatchObject({ volumes: [], strayDisks: volids });
    expect(lastCall(plan)).not.toHaveProperty('params.destroy-unreferenced-disks');
  });

  test('a disk with another number is not called deleted', async () => {
    const data = { key: 'mp0', storage: 'tank', volid: 'tank:subvol-999-disk-0', owner: 999, replicate: true };
    const { world } = scenarioWith(guest(110, { volumes: [{ ...data, notBackedUp: true }] }));
    const { observations, risks } = await destroying(world);
    expect(observations[0]).toEqual({ label: 'Disks', value: 'none' });
    expect(observations).toContainEqual({ label: 'mp0 is not deleted', value: `${data.volid} has another number` });
    expect(risks.map(({ code }) => code)).not.toContain('not-in-backup');
  });

  test('a disk that no backup holds is a danger', async () => {
    const data = { key: 'mp0', storage: 'tank', volid: 'tank:subvol-110-disk-1', replicate: true, mountpoint: '/srv' };
    const bind = { key: 'mp1', volid: '/mnt/nas', replicate: false, mountpoint: '/nas', notBackedUp: true } as const;
    const { world } = scenarioWith(guest(110, { volumes: [{ ...data, notBackedUp: true }, bind] }));
    const says = (await destroying(world)).risks.map((risk) => risk.says);
    expect(says).toContain('Backups leave out mp0 /srv: that data is lost.');
  });
});

describe('destroying a replicated container', () => {
  let world: World;
  const copies = () =>
    world.simulator.world.volumes.filter(({ vmid, content }) => vmid === 115 && content !== 'backup');

  async function destroy(options?: Parameters<typeof openTestWorld>[0]) {
    world = await openTestWorld(options);
    const { state } = world.simulator.world;
    const { node: source } = Object.assign(state.guests.get(115)!, { running: false });
    const target = source === 'ovh3' ? 'ovh4' : 'ovh3';
    state.jobs.set('115-0', { id: '115-0', guest: 115, jobnum: 0, source, target, schedule: '*/5' });
    for (const volume of copies()) world.simulator.world.volumes.push({ ...volume, node: target });
    expect(copies().map(({ node }) => node)).toContain(target);
    await world.alice.says('ct destroy 115');
    await world.alice.confirms('115');
    await world.oscar.clicks('Approve', 'CT 115 matomo');
  }

  test('leaves no copy on any node', async () => {
    await destroy();
    expect((await world.request()).risk).toBe('destructive');
    await withRounds(world.simulator, world.alice.reads('CT 115 matomo is destroyed'));
    expect(copies()).toEqual([]);
    expect(world.simulator.world.state.jobs.has('115-0')).toBe(false);
  });

  test.each(PVE_WITH_AND_WITHOUT_UIDS)(
    'spares another guest that got its number while the replica was deleted (PVE %s)',
    async (pve) => {
      await destroy({ pve });
      const job = world.simulator.world.state.jobs.get('115-0')!;
      await world.slack.waitFor(async () => job.removeJob, 'the replica to be deleted');
      const net0 = 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:99:99:99,type=veth';
      Object.assign(world.guest(115)!.config, { hostname: 'payroll', net0 });
      const { note } = await withRounds(world.simulator, world.becomes('failed', 'ct destroy'));
      expect(note).toMatch(/not done, another guest now has this number: CT 115 on \w+ payroll/);
      expect(world.guest(115)).toMatchObject({ config: { hostname: 'payroll' } });
      expect(world.writes().filter((call) => /DELETE .*lxc|POST .*replication/.test(call))).toEqual([]);
    },
  );
});

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ['ct destroy', 'destroying with a wrong number', { vmid: '110', confirm: '103' }, asIs, 'bad-input', /confirm:103 is not its number/],
  ['ct destroy', 'destroying what runs', { vmid: '103', confirm: '103' }, asIs, 'conflict', /The guest is running/],
  ['ct destroy', 'destroying what runs and is protected', { vmid: '103', confirm: '103' }, ofGuest(0, { protection: true }), 'conflict', /The guest is running and protected/],
  ['ct destroy', 'destroying what is protected', { vmid: '110', confirm: '110' }, ofGuest(1, { protection: true }), 'conflict', /The guest is protected/],
  ['ct destroy', 'destroying what a cut-off create left', { vmid: '110', confirm: '110' }, ofGuest(1, { lock: 'create' }), 'conflict', /locked \(create\)/],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

test('destroying names HA, copies and the missing backup', async () => {
  const world = fourNodes();
  world.services = [{ sid: 'ct:110', node: 'ovh1' }];
  world.jobs = [job('110-0', 'ovh1', 'ovh3'), job('110-1', 'ovh1', 'ovh4')];
  world.states = world.jobs.map(({ id, target }) => ({ ...world.states[0]!, id, target, guest: 110 }));
  world.backups = [];
  const plan = await planOf('ct destroy', { vmid: '110', confirm: '110' }, world);
  expect(dangerCodes(plan)).toEqual(['ha-managed', 'replicated', 'no-recent-backup']);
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
  expect(dangerCodes(await destroy())).toEqual([]);
  aged(27);
  expect((await destroy()).risks).toEqual([
    { code: 'no-recent-backup', says: 'The last successful backup is 1 d 3 h old.' },
  ]);
  world.backups = [{ ...world.backups[0]!, at: NOW / 1000, verified: 'failed' }];
  expect((await destroy()).risks[0]?.says).toBe('No usable backup was found.');
  world.broken.backups = 'no right to see them';
  expect((await destroy()).risks[0]?.says).toBe('Whether there is a backup is unknown.');
});

test.each([
  ['ct', '103'],
  ['vm', '200'],
])('a running %s is refused with a button for its shutdown', async (noun, vmid) => {
  const { world } = scenarioWith(guest(Number(vmid), { status: 'running' }));
  const offers = [{ label: `Shut down ${vmid}`, command: `${noun} shutdown`, options: { vmid } }];
  await expect(planOf(`${noun} destroy`, { vmid }, world)).rejects.toMatchObject({ offers });
});
