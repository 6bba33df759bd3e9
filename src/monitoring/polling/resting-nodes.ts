import type { Observation } from '../../core/alerts/news.ts';
import { MINUTE } from '../../core/basics/time-units.ts';
import type { ReplicationJobRow } from '../../core/pve/answers/replication.ts';
import {
  configuredReplicationJobs,
  NODE_REPLICATION_PATH,
  type PolledReplicationJob,
  readPolledReplicationJobs,
} from '../detectors/replication/job.ts';
import type { KnownCluster, PollQuestion } from './poll-schedule.ts';

/** With fewer nodes the questions cost little, and a run that somebody starts by hand is seen within the minute. */
const MANY_NODES = 50;
const MAX_REST_SECONDS = 5 * MINUTE;

/**
 * Between two runs a node has nothing new to report about its replication, so in a large cluster it is not asked until its next
 * job is due. A webhook, or any change of nodes, HA or jobs, ends every rest.
 */
export class RestingNodes {
  /** For each endpoint, the time in which it is not asked, in epoch seconds. */
  readonly #rests = new Map<string, { readonly from: number; readonly until: number }>();
  #known: KnownCluster | undefined;
  #jobs = new Map<string, ReplicationJobRow>();
  #isLargeAndAllOnline = false;

  /** `known` already includes this answer. */
  see({ endpoint, status, data, at }: Observation, known: KnownCluster): void {
    if (known.nodes !== this.#known?.nodes || known.ha !== this.#known.ha) {
      const online = Object.values(known.nodes);
      this.#isLargeAndAllOnline = online.length > MANY_NODES && !online.includes(false);
      this.#known = known;
      this.wake();
    }
    if (!this.#isLargeAndAllOnline || status !== 200 || !Array.isArray(data)) return;
    if (endpoint === '/cluster/replication') this.#seeJobs(configuredReplicationJobs(data));
    else if (NODE_REPLICATION_PATH.test(endpoint))
      this.#rests.set(endpoint, { from: at, until: endOfRest(readPolledReplicationJobs(data), at) });
  }

  wake(): void {
    this.#rests.clear();
  }

  /** Leaves out the questions to resting nodes. `at` is in epoch seconds. */
  withoutResting(due: readonly PollQuestion[], at: number): PollQuestion[] {
    return due.filter(({ endpoint }) => {
      const rest = this.#rests.get(endpoint);
      return !rest || at < rest.from || at >= rest.until;
    });
  }

  /** Any change of the jobs ends all rests, but a change of their order does not. */
  #seeJobs(jobs: readonly ReplicationJobRow[]): void {
    if (jobs.length === this.#jobs.size && jobs.every((job) => isSameJob(job, this.#jobs.get(job.id)))) return;
    this.#jobs = new Map(jobs.map((job) => [job.id, job]));
    this.wake();
  }
}

const isSameJob = (job: ReplicationJobRow, known: ReplicationJobRow | undefined): boolean =>
  job.disable === known?.disable &&
  job.source === known.source &&
  job.target === known.target &&
  job.schedule === known.schedule &&
  job.remove_job === known.remove_job;

function endOfRest(jobs: readonly PolledReplicationJob[], at: number): number {
  const nextChanges = jobs
    .filter((job) => !job.disable)
    .map((job) => (isWaitingForNextRun(job, at) ? job.next_sync : at));
  return Math.min(at + MAX_REST_SECONDS, ...nextChanges);
}

const isWaitingForNextRun = ({ fail_count, pid, last_sync, remove_job }: PolledReplicationJob, at: number): boolean =>
  fail_count === 0 && pid === undefined && remove_job === undefined && last_sync > 0 && last_sync <= at;
