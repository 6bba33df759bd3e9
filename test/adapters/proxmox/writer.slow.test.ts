import { describe, expect, test } from 'vitest';
import { DEFAULT_TASK_POLLING } from '../../../adapters/proxmox/tasks.ts';
import { ProxmoxWriter } from '../../../adapters/proxmox/writer.ts';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { destroyStep } from '../../../src/core/operations/guest/destroy.ts';
import { rebootStep, shutdownStep, startStep, stopStep } from '../../../src/core/operations/guest/power.ts';
import { stopTaskStep } from '../../../src/core/operations/guest/stop-task.ts';
import {
  addReplicationStep,
  removeReplicationStep,
  switchReplicationStep,
} from '../../../src/core/operations/replication.ts';
import type { ApiCall, PlannedStep, Probe } from '../../../src/core/plans/plan.ts';
import { fastClock } from '../../support/fakes/bot-world.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { create, created, ofCreate, openWriter, params, run } from './writer-on-cluster.ts';

const postLxc = { method: 'POST', path: '/nodes/ovh1/lxc' } as const;

describe.each(['8.4', '9.2', DEFAULT_PVE] as const)('changes on a cluster of %s', (pve) => {
  test('create a container, follow the task and read its log', async () => {
    const { cluster, probe } = await openWriter(pve);
    const lines: string[] = [];
    const { upid } = await cluster.writer.send(create.call);
    const end = await cluster.writer.followTask(upid!, (line) => lines.push(line));
    expect(end).toMatchObject({ ok: true, exit: 'OK', warnings: 0, killed: false });
    expect(lines.at(-1)).toBe('TASK OK');
    expect(await probe(created, { upid })).toMatchObject({ state: 'done', upid });
    expect(await probe(created)).toMatchObject({ state: 'done', upid });
  });

  test('nothing was sent, so nothing is there', async () => {
    const { probe } = await openWriter(pve);
    expect(await probe(created)).toMatchObject({
      state: 'absent',
      evidence: 'there is no CT 130 on ovh1 and no task of ours made one',
    });
  });

  test('a create that lost its answer is found running, then done', async () => {
    const { world, cluster, probe, probeUntil } = await openWriter(pve);
    world.sim.onTask(ofCreate, { delayMs: 1000 });
    world.sim.loseAnswer(postLxc);
    expect(await failureOf(cluster.writer.send(create.call))).toMatchObject({ kind: 'in-doubt', sent: 'unknown' });
    const running = await probeUntil(created, ['absent', 'unknown']);
    expect(running).toMatchObject({ state: 'running' });
    expect((await cluster.writer.followTask(running.upid!)).ok).toBe(true);
    expect(await probe(created)).toMatchObject({ state: 'done', upid: running.upid });
    expect(world.sim.effects.count('create')).toBe(1);
  });

  test('a create killed under its lock is half made', async () => {
    const { world, probe, done } = await openWriter(pve);
    world.sim.onTask(ofCreate, { kill: true, stage: 'locked' });
    const { end } = await done(create.call);
    expect(end).toMatchObject({ ok: false, killed: true });
    const seen = await probe(created);
    expect(seen).toMatchObject({ state: 'partial' });
    expect(seen.evidence).toContain('locked (create)');
    expect((await probe(create.undo![1]!.probe)).state).not.toBe('absent');
  });

  test('a create killed when all looks finished is half made as well', async () => {
    const { world, probe, done } = await openWriter(pve);
    world.sim.onTask(ofCreate, { kill: true, stage: 'complete' });
    expect((await done(create.call)).end.killed).toBe(true);
    expect(await probe(created)).toMatchObject({ state: 'partial' });
  });

  test('a guest that another run made is not taken for ours', async () => {
    const { probe, done } = await openWriter(pve);
    await done({ ...create.call, params: { vmid: 130, ...params, description: `bascule:${run}X` } });
    expect(await probe(created)).toMatchObject({ state: 'already' });
    expect(await probe(create.undo![1]!.probe)).toMatchObject({ state: 'already' });
  });

  test('a second create under the same vmid is refused', async () => {
    const { world, cluster, done } = await openWriter(pve);
    await done(create.call);
    expect(await failureOf(cluster.writer.send(create.call))).toMatchObject({ kind: 'conflict', sent: 'refused' });
    expect(world.sim.effects.count('create')).toBe(1);
  });

  test('an undo clears the protection first and then destroys', async () => {
    const { cluster, probe, done } = await openWriter(pve);
    await done(create.call);
    const [unprotect, destroy] = create.undo!;
    expect(await failureOf(cluster.writer.send(destroy!.call))).toMatchObject({ kind: 'conflict' });
    expect(await probe(unprotect!.probe)).toMatchObject({ state: 'absent' });
    expect(await cluster.writer.send(unprotect!.call)).toEqual({});
    expect(await probe(unprotect!.probe)).toMatchObject({ state: 'already' });
    expect(await probe(destroy!.probe)).toMatchObject({ state: 'absent' });
    const { upid } = await done(destroy!.call);
    expect(await probe(destroy!.probe)).toMatchObject({ state: 'done', upid });
  });

  test('gone is told by MAC: a namesake is somebody else', async () => {
    const { cluster, probe } = await openWriter(pve);
    const { mac } = await cluster.reader().guestDetail({ vmid: 120, node: 'ovh4', type: 'lxc' });
    const gone = (identity: string): Probe => ({ kind: 'guest-gone', node: 'ovh4', type: 'lxc', vmid: 120, identity });
    expect(await probe(gone(mac!.toLowerCase()))).toMatchObject({ state: 'absent' });
    const other = await probe(gone('BC:24:11:00:00:01'));
    expect(other).toMatchObject({ state: 'already' });
    expect(other.evidence).toBe('another guest now has this number: CT 120 on ovh4 staging');
  });

  test('a guest that was there before is started by us or was already so', async () => {
    const { cluster, probe, done } = await openWriter(pve);
    const step = startStep({ node: 'ovh3', type: 'lxc', vmid: 115, name: 'matomo' });
    expect(await probe(step.probe)).toMatchObject({ state: 'absent', evidence: 'CT 115 on ovh3 is stopped' });
    const { upid } = await done(step.call);
    expect(await probe(step.probe, { upid })).toMatchObject({ state: 'done' });
    expect(await failureOf(cluster.writer.send(step.call))).toMatchObject({ kind: 'conflict', sent: 'refused' });
    const running = startStep({ node: 'ovh4', type: 'lxc', vmid: 120, name: 'staging' });
    expect(await probe(running.probe)).toMatchObject({ state: 'already', evidence: 'CT 120 on ovh4 is running' });
  });

  test.each([
    ['lxc', 'ovh4', 120, 'vzreboot'],
    ['qemu', 'ovh4', 200, 'qmreboot'],
  ] as const)('a reboot of a %s is known by its task alone', async (type, node, vmid, task) => {
    const { probe, done } = await openWriter(pve);
    const step = rebootStep({ node, type, vmid, name: '' }, 30);
    expect(await probe(step.probe)).toMatchObject({ state: 'absent' });
    const { upid, end } = await done(step.call);
    expect(end.ok).toBe(true);
    expect(upid).toContain(`:${task}:`);
    expect(await probe(step.probe)).toMatchObject({ state: 'done', upid });
    expect(await probe(step.settle!.probe)).toMatchObject({ state: 'done' });
  });

  test('a reboot long before ours is not ours', async () => {
    const { probe, done } = await openWriter(pve);
    const step = rebootStep({ node: 'ovh4', type: 'lxc', vmid: 120, name: '' }, 30);
    await done(step.call);
    expect(await probe(step.probe, { intentAt: Date.now() + 600_000 })).toMatchObject({ state: 'absent' });
  });

  test.each([
    ['stop', stopStep],
    ['shutdown', shutdownStep],
  ] as const)('a %s is done when the guest is down', async (_, stepFor) => {
    const { probe, done } = await openWriter(pve);
    const step = stepFor({ node: 'ovh4', type: 'lxc', vmid: 120, name: 'staging' }, 20);
    expect(await probe(step.probe)).toMatchObject({ state: 'absent' });
    const { upid } = await done(step.call);
    expect(await probe(step.probe, { upid })).toMatchObject({ state: 'done', evidence: 'CT 120 on ovh4 is stopped' });
  });

  test('with HA the task is over at once and the guest decides', async () => {
    const { probe, done } = await openWriter(pve);
    const step = stopStep({ node: 'ovh2', type: 'lxc', vmid: 103, name: 'robotoff' });
    const { upid, end } = await done(step.call);
    expect(upid).toContain(':hastop:');
    expect(end.ok).toBe(true);
    const { evidence } = await probe(step.probe, { upid });
    expect(evidence).toContain('HA state');
  });

  test('another node may have the guest by now', async () => {
    const { probe } = await openWriter(pve);
    const wanted: Probe = { kind: 'guest-running', node: 'ovh1', type: 'lxc', vmid: 120, want: true };
    expect(await probe(wanted)).toMatchObject({ state: 'already', evidence: 'CT 120 on ovh4 is running' });
  });

  test('a guest that nobody has is not running', async () => {
    const { probe } = await openWriter(pve);
    const wanted = (want: boolean): Probe => ({ kind: 'guest-running', node: 'ovh1', type: 'lxc', vmid: 999, want });
    expect(await probe(wanted(true))).toMatchObject({ state: 'absent', evidence: 'there is no guest 999' });
    expect(await probe(wanted(false))).toMatchObject({ state: 'already' });
  });

  test('on a dead node nothing can be told', async () => {
    const { world, probe } = await openWriter(pve);
    await world.sim.unplug('ovh4');
    for (const step of [
      startStep({ node: 'ovh4', type: 'lxc', vmid: 120, name: '' }),
      rebootStep({ node: 'ovh4', type: 'lxc', vmid: 120, name: '' }, 30),
      destroyStep({ node: 'ovh4', type: 'lxc', vmid: 120, name: '' }, 'BC:24:11:00:00:01'),
    ])
      expect(await probe(step.probe)).toMatchObject({ state: 'unknown' });
  });

  test('a replication job is known by its mark', async () => {
    const { cluster, probe } = await openWriter(pve);
    const step = addReplicationStep('101-0', 'ovh2', '*/5', '');
    const marked: PlannedStep['call'] = { ...step.call, params: { ...step.call.params, comment: `bascule:${run}` } };
    expect(await probe(step.probe)).toMatchObject({ state: 'absent' });
    expect(await cluster.writer.send(marked)).toEqual({});
    expect(await probe(step.probe)).toMatchObject({ state: 'done' });
    expect(await probe(step.probe, { run: 'another' })).toMatchObject({ state: 'already' });
    expect(await probe({ kind: 'replication-exists', id: '101-0', target: 'ovh3' })).toMatchObject({ state: 'absent' });
    expect(await failureOf(cluster.writer.send(marked))).toMatchObject({ kind: 'conflict', sent: 'refused' });
  });

  test('a replication job marked for removal counts as gone', async () => {
    const { cluster, probe } = await openWriter(pve);
    const step = removeReplicationStep('117-0');
    expect(await probe(step.probe)).toMatchObject({ state: 'absent' });
    await cluster.writer.send(step.call);
    expect(['done', 'already']).toContain((await probe(step.probe)).state);
    expect(await probe({ kind: 'replication-gone', id: '999-0' })).toMatchObject({ state: 'already' });
  });

  test('a replication job is switched off and on', async () => {
    const { cluster, probe } = await openWriter(pve);
    for (const disable of [true, false]) {
      const step = switchReplicationStep('117-0', disable);
      expect(await probe(step.probe)).toMatchObject({ state: 'absent' });
      await cluster.writer.send(step.call);
      expect(await probe(step.probe)).toMatchObject({ state: 'already' });
    }
  });

  test('a job hidden from the token is not called absent', async () => {
    const { probe } = await openWriter(pve, { token: 'nobody@pve!none' });
    const hidden = await probe({ kind: 'replication-exists', id: '117-0', target: 'ovh4' });
    expect(hidden).toMatchObject({ state: 'unknown' });
    expect(hidden.evidence).toContain('Permission check failed');
    expect(await probe(created)).toMatchObject({ state: 'unknown' });
  });

  test('what has no right to change is told the right that it lacks', async () => {
    const { world } = await openWriter(pve);
    const failure = await failureOf(
      world.connect({ token: 'bascule@pve!watch' }).writer.send(removeReplicationStep('117-0').call),
    );
    expect(failure).toMatchObject({ kind: 'no-privilege', sent: 'refused' });
    expect(failure.next).toContain(
      pve === '8.4' ? 'lacks Datastore.Allocate on /storage. That right allows much more' : ",VM.Replicate'",
    );
  });

  test('a node without quorum changes nothing and says so', async () => {
    const { world, cluster } = await openWriter(pve, { nodes: ['ovh1'] });
    world.sim.partition(['ovh1'], ['ovh2', 'ovh3', 'ovh4']);
    const stop = stopStep({ node: 'ovh1', type: 'lxc', vmid: 101, name: '' });
    for (const call of [create.call, stop.call, switchReplicationStep('117-0', true).call])
      expect(await failureOf(cluster.writer.send(call))).toMatchObject({ kind: 'no-quorum', sent: 'refused' });
  });

  test('no failure ever holds the secret of the token', async () => {
    const { world, cluster } = await openWriter(pve);
    const secret = world.sim.token('bascule@pve!operate').split('=')[1]!;
    world.sim.failNext(postLxc, { status: 500, reason: `bad ${secret}` });
    expect(JSON.stringify(await failureOf(cluster.writer.send(create.call)))).not.toContain(secret);
    world.sim.withdrawToken('bascule@pve!operate');
    expect(JSON.stringify(await failureOf(cluster.reader().guests()))).not.toContain(secret);
    expect(JSON.stringify(world.events)).not.toContain(secret);
  });
});

describe('a task that a call should have started', () => {
  const writer = (data: unknown) =>
    new ProxmoxWriter(
      {
        send: async () => ({ data, url: 'https://ovh1:8006' }),
        attempt: (read: { path: string }) => ({ cluster: 'off', method: 'GET', path: read.path, token: 'a@b!c=d' }),
      } as never,
      fastClock,
      DEFAULT_TASK_POLLING,
    );
  const create: ApiCall = { method: 'POST', path: '/nodes/ovh1/lxc', params: { vmid: 100 } };

  test.each([null, '', 'OK', 'UPID:ovh1:something else', 7, { upid: 'x' }])(
    'is in doubt when the answer %j does not name it',
    async (data) => {
      expect(await failureOf(writer(data).send(create))).toMatchObject({ kind: 'in-doubt', sent: 'unknown' });
    },
  );

  test('is not expected of a change of settings or of replication', async () => {
    expect(await writer(null).send({ method: 'PUT', path: '/nodes/ovh1/lxc/100/config', params: {} })).toEqual({});
    expect(await writer(null).send({ method: 'POST', path: '/cluster/replication', params: {} })).toEqual({});
    expect(await writer(null).send({ method: 'DELETE', path: '/cluster/replication/100-0', params: {} })).toEqual({});
  });
});

test('the stop of a task is a success although it starts no task', async () => {
  const { world, cluster } = await openWriter(DEFAULT_PVE);
  world.sim.faults.onTask(ofCreate, { hang: true });
  const { upid } = await cluster.writer.send(create.call);
  expect(await cluster.writer.send(stopTaskStep('ovh1', upid!, 130).call)).toEqual({});
});
