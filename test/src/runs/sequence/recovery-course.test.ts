import { expect, test } from 'vitest';
import { joinMembers } from '../../../../src/core/plans/members.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import { RecoveryCourse } from '../../../../src/runs/sequence/recovery-course.ts';
import { requestOf, row } from '../scripted.ts';
import { recoveryPlan } from '../scripted-site.ts';
import { toolsOfCourse } from './course-tools.ts';

const ALONE = recoveryPlan({ vmid: 1 });
const JOINT = { ...ALONE, ...joinMembers([ALONE, recoveryPlan({ vmid: 2 })]) };
const [TAKE_OVER, RESTORE, START] = [0, 1, 3];

async function courseWith(plan: typeof ALONE, rows: readonly StoredStep[] = [], note = '') {
  const { log, tools } = await toolsOfCourse({ ...requestOf([]), plan, note, left: ['left earlier'] }, rows);
  const whyMayBeOn = async ({ node }: { node: string }) => void log.push(`ask ${node}`);
  Object.assign(tools.node, { whyMayBeOn, questions: [] });
  return { course: new RecoveryCourse(tools), log, node: tools.node };
}

test.each<[string, typeof ALONE, number, StoredStep['state'], boolean]>([
  ['a failed restore', JOINT, RESTORE, 'failed', true],
  ['a start of unknown result', JOINT, START, 'in-doubt', true],
  ['a take-over that the node has refused', JOINT, TAKE_OVER, 'failed', false],
  ['the failed restore of its only guest', ALONE, RESTORE, 'failed', false],
])('whether a recovery goes on after %s', async (_, plan, n, state, goesOn) => {
  const { course } = await courseWith(plan);
  expect(course.goesOnAfter(plan.steps[n]!, row(n, { state }))).toBe(goesOn);
});

test('an unknown result and a long absence give the guests back, and what stays unknown is reported', async () => {
  const doubt = { planned: ALONE.steps[START]!, row: row(START, { state: 'in-doubt' }) };
  const { course, log } = await courseWith(ALONE, [row(TAKE_OVER), row(RESTORE), doubt.row]);
  expect(course.undoesAfterDoubt(doubt)).toBe('it is unknown whether "start" took effect');
  expect(course.undoesAfterAbsence('away')).toMatch(/^away, so the rest was not begun/);
  expect([await course.undo(), log]).toEqual([{ left: [], doubts: [doubt] }, ['list:0,1,3']]);
});

test.each([
  ['stored', 'stored'],
  ['', 'by the journal'],
])('a resumed undo with the note "%s" says "%s"', async (note, expected) => {
  expect((await courseWith(ALONE, [], note)).course.noteOfResumedUndo()).toBe(expected);
});

test.each([
  ['is asked once more', undefined, ['ask ovh2']],
  ['is not asked again once it has answered', 'it answers', []],
])('at the end, the failed node %s', async (_, signOfLife, asked) => {
  const { course, log, node } = await courseWith(ALONE);
  node.signOfLife = signOfLife;
  expect([await course.beforeEnd(), log]).toEqual([['left earlier'], asked]);
});
