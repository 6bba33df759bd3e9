import { expect, test } from 'vitest';
import { taskBeganBefore } from '../../../../src/core/pve/upid.ts';

const task = (node: string, processStart: string, second: string) =>
  `UPID:${node}:00001234:${processStart}:${second}:vzmigrate:103:root@pam:`;

test.each([
  ['in an earlier second, before a reboot', task('ovh1', '00FFFFFF', '6B470000'), true],
  ['in the same second, by an earlier process', task('ovh1', '000000FF', '6B470001'), true],
  ['in the same second, by a later process', task('ovh1', '00000101', '6B470001'), false],
  ['in the same second on another node', task('ovh2', '000000FF', '6B470001'), false],
  ['in a later second', task('ovh1', '00000001', '6B470002'), false],
])('of a task that began %s it is known whether it came first', (_when, upid, isBefore) => {
  expect(taskBeganBefore(upid, task('ovh1', '00000100', '6B470001'))).toBe(isBefore);
});
