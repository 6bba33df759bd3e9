import { expect, test } from 'vitest';
import type { ClusterWriter, ProbeAnswer } from '../../../../src/core/cluster/cluster.ts';
import { migrateStep } from '../../../../src/core/operations/guest/migrate.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { deleteReplicaStep } from '../../../../src/core/operations/replication.ts';
import type { StepWork } from '../../../../src/runs/steps/journaled-step.ts';
import { performStep } from '../../../../src/runs/steps/step.ts';

/** Proxmox took the call; the looks afterwards see this, for as long as the step waits. */
async function accepted(work: StepWork, seen: ProbeAnswer) {
  let now = 0;
  const wait = async (ms: number) => {
    now += ms;
  };
  const clock = { now: () => now, wait };
  const writer: ClusterWriter = {
    name: 'off',
    send: async () => ({}),
    probe: async () => seen,
    followTask: () => Promise.reject(new Error('there is no task')),
  };
  const row = { request: 'r-1', n: 0, name: 'x', says: 'x', state: 'pending', note: '', sent: 0, ours: false } as const;
  const tools = { writer, clock, run: 'r-1', signal: new AbortController().signal };
  const ended = await performStep(work, row, { ...tools, write: async () => undefined, onLog: () => undefined });
  return { ...ended, seconds: now / 1000 };
}

const start = startStep({ node: 'ovh1', type: 'lxc', vmid: 103, name: 'wiki' }, { undo: true });

test('a start that nobody can tell the end of is in doubt, so that nothing is undone', async () => {
  const silent = { state: 'unknown', evidence: 'ovh1 did not answer' } as const;
  const { state, note } = await accepted(start, silent);
  expect([state, note]).toEqual([
    'in-doubt',
    'accepted, but after 90 s: ovh1 did not answer. The step may have worked',
  ]);
});

test.each([
  [
    'HA still has the order',
    { state: 'absent', evidence: 'CT 103 is stopped, HA state request_start', underWay: true },
  ],
  ['its task still runs', { state: 'running', evidence: 'task X still runs' }],
  ['its job has moved', { state: 'unknown', evidence: 'ovh1 has no such job' }],
] as const)('what was accepted and did not come in time is in doubt while %s', async (_, seen) => {
  expect(await accepted(start, seen)).toMatchObject({ state: 'in-doubt' });
});

test('a guest that was seen to be down after its start has failed to start', async () => {
  expect(await accepted(start, { state: 'absent', evidence: 'CT 103 is stopped' })).toMatchObject({ state: 'failed' });
});

test('a replica that is not deleted within five minutes ends the step, and the note says what to do', async () => {
  const job = { id: '103-0', target: 'ovh3', schedule: '*/5', comment: '', disabled: false, removing: false };
  const seen = { state: 'absent', evidence: 'ovh3 has not deleted its copy (job 103-0)' } as const;
  const ended = await accepted(deleteReplicaStep(job, 'ct destroy vmid:103 replicas:leave'), seen);
  expect(ended).toMatchObject({ state: 'failed', seconds: 300 });
  expect(ended.note).toContain('ovh3 has not deleted its copy (job 103-0)\nNext: ct destroy vmid:103 replicas:leave');
});

/** A move whose tasks end like this, one after the other; then it is seen there. */
async function moved(exits: readonly string[], seen: ProbeAnswer) {
  const left = [...exits];
  const clock = { now: () => 0, wait: async () => undefined };
  const writer: ClusterWriter = {
    name: 'off',
    send: async () => ({ upid: 'UPID:ovh1:1' }),
    probe: async () => seen,
    followTask: async () => {
      const exit = left.shift()!;
      return { ok: exit === 'OK', warnings: 0, exit, killed: false, log: [] };
    },
  };
  const guest = { node: 'ovh1', type: 'lxc', vmid: 103, name: 'wiki' } as const;
  const to = { target: 'ovh3', running: true, managed: false, connections: false, seconds: 60 };
  const row = { request: 'r-1', n: 0, name: 'x', says: 'x', state: 'pending', note: '', sent: 0, ours: false } as const;
  const tools = { writer, clock, run: 'r-1', signal: new AbortController().signal };
  return performStep(migrateStep(guest, to), row, { ...tools, write: async () => undefined, onLog: () => undefined });
}

const REPLICATING = "can't lock file '/var/lock/pve-manager/pve-migrate-103' - got timeout";

test('a move that meets a replication of the same guest is tried again', async () => {
  const there = { state: 'done', evidence: 'CT 103 is running on ovh3' } as const;
  expect(await moved([REPLICATING, 'OK'], there)).toMatchObject({ state: 'done', sent: 2 });
  const here = { state: 'absent', evidence: 'CT 103 is running on ovh1' } as const;
  const busy = await moved([REPLICATING, REPLICATING, REPLICATING], here);
  expect(busy).toMatchObject({ state: 'failed', note: REPLICATING, sent: 3 });
});

test('a move that ends with problems has worked when the guest runs on the other node', async () => {
  const there = { state: 'already', evidence: 'CT 103 is running on ovh3' } as const;
  expect(await moved(['migration problems'], there)).toMatchObject({ state: 'done' });
  const down = { state: 'partial', evidence: 'CT 103 is stopped on ovh3' } as const;
  expect(await moved(['migration problems'], down)).toMatchObject({ state: 'failed' });
});
