import { expect, test } from 'vitest';
import type { ProbeAnswer } from '../../../../../src/core/cluster/cluster.ts';
import { VM_ANSWERS } from '../../../../../src/core/operations/guest/create-vm.ts';
import type { ProbedRun } from '../../../../../src/core/operations/operation.ts';
import { failure, guest } from '../../../../support/commands/scenario.ts';
import {
  byTask,
  config,
  expectProbeAnswer,
  FAILED,
  gone,
  is,
  KILLED,
  named,
  OK,
  outlineOf,
  type Row,
  RUNS,
  TRACE,
  task,
} from '../probe-answers.ts';
import { locked, marked } from './guest-states.ts';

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
  ['does not where that is garbled', 'done', 61, { pings: { state: 'ok' } }, notAsked(expect.stringContaining('read'))],
  ['does not where the node is silent', 'done', 61, undefined, notAsked('timeout')],
])('the probe vm-answers %s', async (_says, state, seconds, facts, answer) => {
  const run = {
    api: { probe: async ({ want }: { want: boolean }) => ({ state: want ? state : 'unknown', evidence: '' }) },
    nodes: { systemFacts: async () => facts ?? failure() },
  } as unknown as ProbedRun;
  const probe = { kind: 'vm-answers', node: 'ovh3', vmid: 200, address: '10.1.0.200', seconds } as const;
  expect(outlineOf(await VM_ANSWERS.probeInRun(run, probe, TRACE))).toEqual(answer);
});
