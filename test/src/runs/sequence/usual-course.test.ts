import { expect, test } from 'vitest';
import { rebootStep, startStep } from '../../../../src/core/operations/guest/power.ts';
import { joinMembers } from '../../../../src/core/plans/members.ts';
import type { PlannedStep } from '../../../../src/core/plans/plan.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import { UsualCourse } from '../../../../src/runs/sequence/usual-course.ts';
import { CT, requestOf, row, sees, VM } from '../scripted.ts';
import { planFor } from '../scripted-site.ts';
import { toolsOfCourse } from './course-tools.ts';

interface Scenario {
  readonly step?: PlannedStep;
  readonly rows?: readonly StoredStep[];
  readonly hasFailures?: true;
  readonly isCancelled?: true;
  readonly cutOff?: string;
}

const BOTH_DONE = [row(0, { name: '1/step' }), row(1, { name: '2/step' })];
const REBOOT = { ...rebootStep(VM, 60), awaitsAgentOf: VM.vmid };

// biome-ignore format: this is a table
test.each<[string, Scenario, RegExp]>([
  ['guest follows guest', {}, /^perform0 list: perform1 list:1$/],
  ['none begins after a failure', { hasFailures: true }, /^$/],
  ['a cancel during the last step of a guest undoes it', { isCancelled: true }, /^perform0 list: stop: stopped on request$/],
  ['unless that step has no undo', { isCancelled: true, step: startStep(CT) }, /^perform0 list: perform1 list:1$/],
  ['or an earlier process has gone on to the next guest', { isCancelled: true, rows: BOTH_DONE }, /^perform0 perform1 list:1 stop/],
  ['the next VM is not rebooted before the last has come up', { step: REBOOT }, /^perform0 list: stop: the rest was not rebooted/],
  ['a reboot that has begun does not wait for that', { step: REBOOT, rows: BOTH_DONE }, /^perform0 perform1 list:1$/],
  ['nor does anything after a long absence', { step: REBOOT, cutOff: 'away' }, /^perform0 list: perform1 list:1$/],
])('%s', async (_, { step = startStep(CT, { undo: true }), rows, hasFailures = false, isCancelled = false, cutOff }, expected) => {
  const { members, steps } = joinMembers([1, 2].map((vmid) => planFor({ vmid }, [{ ...step, name: 'step' }])));
  const writer = { probe: async () => sees('absent') };
  const { log, store, tools } = await toolsOfCourse(requestOf(steps, { members }), rows, { writer, cutOff });
  Object.assign(store, { stopAsked: async () => isCancelled });
  Object.assign(tools.steps, { hasFailures: () => hasFailures });
  await (await new UsualCourse(tools).performAll())?.();
  expect(log.join(' ')).toMatch(expected);
});

test('an unknown result or a long absence undoes nothing, and an undo is waited for in the lists', async () => {
  const { log, tools } = await toolsOfCourse({ ...requestOf([startStep(CT)]), note: 'stored' }, [row(0)]);
  const course = new UsualCourse(tools);
  const doubt = { planned: startStep(CT), row: row(0, { state: 'in-doubt' }) };
  expect([course.undoesAfterDoubt(doubt), course.undoesAfterAbsence('away')]).toEqual([undefined, undefined]);
  expect([course.goesOnAfter(doubt.planned, doubt.row), course.openDoubts([doubt])]).toEqual([false, [doubt]]);
  expect(course.noteOfResumedUndo()).toBe('by the journal');
  expect([await course.undo(), log]).toEqual([{ left: ['left by the undo'], doubts: [] }, ['list:0']]);
});
