import { expect, test } from 'vitest';
import { BACKUP_TEST } from '../../../../src/core/backups/restore-tests/verdict.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { joinMembers } from '../../../../src/core/plans/members.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { courseOf } from '../../../../src/runs/sequence/courses.ts';
import { CT, goldenRequest } from '../scripted.ts';
import { copyPlan, planFor, recoveryPlan } from '../scripted-site.ts';

const twice = (plan: Plan): Plan => ({ ...plan, ...joinMembers([plan, plan]) });
const FROM_REPLICA = goldenRequest('ct-recover').plan;

test.each<[string, Plan, string]>([
  ['a start of several guests', twice(planFor(CT, [startStep(CT)])), 'UsualCourse'],
  ['one restore', copyPlan(CT), 'UsualCourse'],
  ['one recovery from a replica', FROM_REPLICA, 'UsualCourse'],
  ['several recoveries from replicas', twice(FROM_REPLICA), 'RecoveryCourse'],
  ['one recovery from a backup', recoveryPlan(CT), 'RecoveryCourse'],
  ['a backup test', copyPlan(CT, BACKUP_TEST), 'BackupTestCourse'],
  ['a list of restores', twice(copyPlan(CT)), 'RestoreListCourse'],
])('%s has its course', (_, plan, name) => {
  const context = { request: { plan, command: plan.command, left: [] } };
  expect(courseOf({ context } as never).constructor.name).toBe(name);
});
