import { expect, test } from 'vitest';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { BackupTestCourse } from '../../../../src/runs/sequence/backup-test-course.ts';
import { CT, requestOf, row } from '../scripted.ts';
import { toolsOfCourse } from './course-tools.ts';

const START = startStep(CT);
const copy = {
  objectionTo: async () => 'somebody has connected it',
  explainFailure: async (why: string) => `${why}, by the copy`,
  remove: async () => ['left of the copy'],
};

// biome-ignore format: this is a table
test.each<[string, (course: BackupTestCourse) => unknown, unknown, string?]>([
  ['marks its steps for the verdict', (course) => course.isOfTest, true],
  ['asks its copy before a step', (course) => course.objectionTo(START), 'somebody has connected it'],
  ['is undone after an unknown result', (course) => course.undoesAfterDoubt({ planned: START, row: row(0, { note: 'lost' }) }), `${START.says} failed: lost`],
  ['is undone after a long absence', (course) => course.undoesAfterAbsence('away'), 'away'],
  ['lets its copy explain a failure', (course) => course.explainFailure('failed'), 'failed, by the copy'],
  ['keeps that explanation when it is resumed', (course) => course.noteOfResumedUndo(), 'stored', 'stored'],
  ['goes by the journal without one', (course) => course.noteOfResumedUndo(), 'by the journal'],
  ['removes its copy, and is never in doubt', (course) => course.undo(), { left: ['left of the copy'], doubts: [] }],
])('a backup test %s', async (_, ask, expected, note = '') => {
  const { tools } = await toolsOfCourse({ ...requestOf([START]), note });
  expect(await ask(new BackupTestCourse(tools, copy as never))).toEqual(expected);
});
