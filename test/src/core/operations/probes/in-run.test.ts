import { describe, expect, test } from 'vitest';
import type { ProbeAnswer } from '../../../../../src/core/cluster/cluster.ts';
import type { CurrentGuest } from '../../../../../src/core/cluster/guest-lookup.ts';
import { VM_ANSWERS } from '../../../../../src/core/operations/guest/create-vm.ts';
import { operationOf } from '../../../../../src/core/operations/index.ts';
import type { ProbedRun } from '../../../../../src/core/operations/operation.ts';
import { WRITE_RECORD } from '../../../../../src/core/operations/record.ts';
import type { Json, RecordWrite } from '../../../../../src/core/plans/plan.ts';
import type { Probe } from '../../../../../src/core/plans/probe.ts';
import { failure } from '../../../../support/commands/scenario.ts';
import { is, outlineOf, TRACE, VM } from '../probe-answers.ts';

/** These probes ask the store or a node, and the guards look at a guest right before a call. */

describe('the probe book', () => {
  const value = { a: 1, b: 2 };

  test.each<[string, Json, object | undefined, ProbeAnswer['state']]>([
    ['is done where this run wrote it', value, { value: { b: 2, a: 1 }, run: 'r-1' }, 'done'],
    ['is already so where another did', value, { value, run: 'r-0' }, 'already'],
    ['is absent with another value', value, { value: { a: 1 }, run: 'r-1' }, 'absent'],
    ['is absent without the record', value, undefined, 'absent'],
    ['is done where the record is to be gone', null, undefined, 'done'],
    ['is absent while that one is there', null, { value, run: 'r-1' }, 'absent'],
  ])('%s', async (_says, wanted, kept, state) => {
    const run = { run: 'r-1', store: { keptRecord: async () => kept } } as unknown as ProbedRun;
    const call = { shelf: 'any', key: 'k', value: wanted } as RecordWrite;
    expect((await WRITE_RECORD.probeInRun(run, { kind: 'book', call })).state).toBe(state);
  });
});

describe('the probe vm-answers', () => {
  const pinged = (result: string) => ({ pings: { state: 'ok', facts: [{ result }] } });
  const notAsked = (why: unknown) => is('done', '', { result: { ping: 'not-asked', why: why as string } });

  // The step began 60 seconds ago.
  test.each<[string, ProbeAnswer['state'], number, object | undefined, object]>([
    ['is done by a ping', 'done', 61, pinged('ok'), is('done', '', { result: { ping: 'answered' } })],
    ['waits for one until its time is up', 'done', 61, pinged('lost'), is('absent', '', { underWay: true })],
    ['then says that it was silent', 'already', 60, pinged('lost'), is('already', '', { result: { ping: 'silent' } })],
    ['pings no VM that is off', 'absent', 60, pinged('ok'), is('absent')],
    ['does not wait where the node cannot ping', 'done', 61, { pings: { state: 'failed', why: 'no' } }, notAsked('no')],
    ['does not where it says nothing of pings', 'done', 61, {}, notAsked(expect.stringContaining('no answer'))],
    [
      'does not where that is garbled',
      'done',
      61,
      { pings: { state: 'ok' } },
      notAsked(expect.stringContaining('read')),
    ],
    ['does not where the node is silent', 'done', 61, undefined, notAsked('timeout')],
  ])('%s', async (_says, state, seconds, facts, answer) => {
    const run = {
      api: { probe: async ({ want }: { want: boolean }) => ({ state: want ? state : 'unknown', evidence: '' }) },
      nodes: { systemFacts: async () => facts ?? failure() },
    } as unknown as ProbedRun;
    const probe = { kind: 'vm-answers', node: 'ovh3', vmid: 200, address: '10.1.0.200', seconds } as const;
    expect(outlineOf(await VM_ANSWERS.probeInRun(run, probe, TRACE))).toEqual(answer);
  });
});

describe('right before its call, the guard of', () => {
  const [DISK, OLD] = ['a:vm-200-disk-1', 'a:vm-200-disk-0'];
  const found = (status: string, settings: object = {}) =>
    ({ status, settings: new Map(Object.entries(settings)) }) as unknown as CurrentGuest;
  const unused0 = { now: DISK };
  const add = { kind: 'disk-added', ...VM, key: 'scsi1', storage: 'a' } as const;
  const attach = { kind: 'disk-attached', ...VM, key: 'scsi1', volid: DISK, from: 'unused0' } as const;
  const exchange = { ...attach, replaces: OLD };
  const move = { kind: 'disk-moved', ...VM, key: 'scsi1', volid: DISK, storage: 'b' } as const;
  const remove = { kind: 'disk-removed', ...VM, key: 'unused0', volid: DISK } as const;
  const migrate = { kind: 'guest-moved', ...VM, target: 'ovh2', running: false } as const;
  const rollback = { kind: 'snapshot-rolled-back', ...VM, snapshot: 'v1' } as const;
  const resume = { kind: 'vm-resumed', ...VM } as const;

  test.each<[name: string, probe: Probe, objects: boolean, now: CurrentGuest, before?: CurrentGuest]>([
    ['a new disk takes a free key', add, false, found('running')],
    ['a new disk refuses a key that is pending', add, true, found('running', { scsi1: { next: OLD } })],
    ['an attachment takes a free key', attach, false, found('running', { unused0 })],
    ['an attachment refuses a taken one', attach, true, found('running', { unused0, scsi1: { now: OLD } })],
    ['an attachment refuses another unused disk', attach, true, found('running', { unused0: { now: OLD } })],
    ['an exchange takes a stopped guest', exchange, false, found('stopped', { unused0, scsi1: { now: OLD } })],
    ['an exchange refuses a paused one', exchange, true, found('paused', { unused0, scsi1: { now: OLD } })],
    ['an exchange refuses another old disk', exchange, true, found('stopped', { unused0, scsi1: { now: 'b:c' } })],
    ['an exchange refuses another new disk', exchange, true, found('stopped', { scsi1: { now: OLD } })],
    ['a move of a disk takes the approved one', move, false, found('running', { scsi1: { now: `${DISK},size=8G` } })],
    ['a move of a disk refuses another', move, true, found('running', { scsi1: { now: OLD } })],
    ['a deletion takes the approved disk', remove, false, found('running', { unused0 })],
    ['a deletion refuses another', remove, true, found('running', { unused0: { now: OLD } })],
    ['a migration takes a guest that is still off', migrate, false, found('stopped')],
    ['a migration refuses one that was started', migrate, true, found('running')],
    ['a migration takes one that was to run', { ...migrate, running: true }, false, found('running')],
    ['a rollback refuses a guest that was started again', rollback, true, found('running'), found('stopped')],
    ['a rollback takes one that ran all along', rollback, false, found('running'), found('running')],
    ['a rollback takes one that no step has seen', rollback, false, found('running')],
    ['a resume takes a paused VM', resume, false, found('paused')],
    ['a resume refuses a stopped one', resume, true, found('stopped')],
  ])('%s', (_name, probe, objects, now, before) =>
    expect(operationOf(probe).guard!(probe, now, before) !== undefined).toBe(objects),
  );
});
