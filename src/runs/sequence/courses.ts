import { restoresInRecovery } from '../../core/operations/guest/recovery-calls.ts';
import { lostClusterOf } from '../../core/recovery/lost-cluster.ts';
import { isJointRecovery } from '../queue.ts';
import { TestCopyCleanup } from '../undo/test-copy.ts';
import { BackupTestCourse } from './backup-test-course.ts';
import { LostClusterCourse } from './lost-cluster-course.ts';
import { RecoveryCourse } from './recovery-course.ts';
import { RestoreListCourse } from './restore-list-course.ts';
import type { CourseTools, RunCourse } from './run-course.ts';
import { UsualCourse } from './usual-course.ts';

/** The stored request decides, so that a process which resumes the run chooses the same. */
export function courseOf(tools: CourseTools): RunCourse {
  const { request } = tools.context;
  const lost = lostClusterOf(request.plan);
  if (lost) return new LostClusterCourse(tools, lost);
  if (isJointRecovery(request) || restoresInRecovery(request.plan)) return new RecoveryCourse(tools);
  const copy = TestCopyCleanup.of(tools.context, tools.journal);
  if (copy) return new BackupTestCourse(tools, copy);
  const { members, steps } = request.plan;
  const restoresSeveral = members !== undefined && steps.some(({ probe }) => probe.kind === 'guest-restored');
  return restoresSeveral ? new RestoreListCourse(tools) : new UsualCourse(tools);
}
