import { expect, test } from 'vitest';
import { deadlineOfTest } from '../../../../handlers/backup/restore-test/deadline.ts';

const at = (time: string) => Date.parse(`2027-01-12T${time}:00+01:00`);
const job = (id: string, time: string) => ({ id, nextRun: at(time) / 1000 });

// biome-ignore format: this is a table
test.each([
  ['at 07:00 in the zone of its cluster', [], { at: at('07:00') }],
  ['five minutes before the first job that would take its copy', [job('late', '06:30'), job('early', '06:00')], { at: at('05:55'), job: 'early' }],
  ['in time for a job at 07:00', [job('morning', '07:00')], { at: at('06:55'), job: 'morning' }],
  ['at 07:00 before a job of the day', [job('noon', '12:00')], { at: at('07:00') }],
  ['at 07:00 after a job that has begun, or has no next run', [job('night', '03:00'), { id: 'never' }], { at: at('07:00') }],
])('a test of 04:40 is stopped %s', (_, jobs, deadline) => {
  expect(deadlineOfTest(jobs, at('04:40'), 'Europe/Paris')).toEqual(deadline);
});
