import type { MemberPlan } from '../../core/plans/members.ts';
import type { PlannedStep } from '../../core/plans/plan.ts';
import { findSignOfCluster } from '../../core/pve/sign-of-life.ts';
import type { LostCluster } from '../../core/recovery/lost-cluster.ts';
import type { StoredStep } from '../../core/store/store.ts';
import { nodesWithoutSsh } from '../nodes-without-ssh.ts';
import { RestoreListCourse } from './restore-list-course.ts';
import type { CourseTools } from './run-course.ts';

/**
 * Restores the guests of a lost cluster on a spare. One guest's failure does not stop the others. An answer of that
 * cluster ends the run, and undoes the guest that has not started yet.
 */
export class LostClusterCourse extends RestoreListCourse {
  readonly #lost: LostCluster;
  /** The step that was not sent, since the cluster had answered. */
  #stoppedAt: PlannedStep | undefined;

  constructor(tools: CourseTools, lost: LostCluster) {
    super(tools);
    this.#lost = lost;
  }

  /** A restore may take hours, so the cluster is asked again before the start. */
  override async objectionTo(planned: PlannedStep): Promise<string | undefined> {
    if (planned.probe.kind !== 'guest-restored' && planned.probe.kind !== 'guest-running') return undefined;
    const { cluster, nodes } = this.#lost;
    const { clusters, ssh } = this.tools.context.parts;
    const reader = clusters.get(cluster)?.reader();
    const sign =
      reader && (await findSignOfCluster(nodes, reader, ssh.get(cluster)?.reader ?? nodesWithoutSsh(cluster)));
    if (!sign) return undefined;
    this.#stoppedAt = planned;
    return `${nodes.join(' or ')} answers again ${sign}, so nothing more was begun. Guests that were started here may run twice`;
  }

  override goesOnAfter(planned: PlannedStep, row: StoredStep): boolean {
    return planned !== this.#stoppedAt && super.goesOnAfter(planned, row);
  }

  protected override givesUpAfter(row: StoredStep): boolean {
    return row.state === 'failed';
  }

  /** A guest that fails to start is mended sooner than it is restored again. */
  protected override keepsGivenUp(member: MemberPlan): boolean {
    const { journal } = this.tools;
    return journal
      .stepsOf(member)
      .some(([n, { probe }]) => probe.kind === 'guest-restored' && journal.row(n)?.state === 'done');
  }
}
