import type { Observation } from '../core/news.ts';
import { type ConfiguredJob, configuredJobs } from './detectors/replication/configured.ts';
import { type JobRow, readJobRows } from './detectors/replication/job.ts';
import type { Known, Question } from './endpoints.ts';

/** With fewer nodes the questions cost little, and a run that somebody starts by hand is seen within the minute. */
const MANY = 50;
/** Seconds. */
const LONGEST = 300;

const OF_NODE = /^\/nodes\/[^/]+\/replication$/;

/**
 * Between two runs a node has nothing new to tell of its replication, so in a large cluster it is not asked until its next
 * job is due. A webhook, or any change of nodes, HA or jobs, ends every rest.
 */
export class RestingNodes {
  /** By endpoint, epoch seconds. */
  readonly #rests = new Map<string, { readonly from: number; readonly until: number }>();
  #known: Known | undefined;
  #jobs = new Map<string, ConfiguredJob>();
  #isLargeAndWhole = false;

  /** `known`: after that answer. */
  see({ endpoint, status, data, at }: Observation, known: Known): void {
    if (known.nodes !== this.#known?.nodes || known.ha !== this.#known.ha) {
      const online = Object.values(known.nodes);
      this.#isLargeAndWhole = online.length > MANY && !online.includes(false);
      this.#known = known;
      this.wake();
    }
    if (!this.#isLargeAndWhole || status !== 200 || !Array.isArray(data)) return;
    if (endpoint === '/cluster/replication') this.#seeJobs(configuredJobs(data));
    else if (OF_NODE.test(endpoint)) {
      const next = readJobRows(data)
        .filter(({ disable }) => !disable)
        .map((job) => (isWaiting(job, at) ? job.next_sync : at));
      this.#rests.set(endpoint, { from: at, until: Math.min(at + LONGEST, ...next) });
    }
  }

  wake(): void {
    this.#rests.clear();
  }

  awake(due: readonly Question[], at: number): Question[] {
    return due.filter(({ endpoint }) => {
      const rest = this.#rests.get(endpoint);
      return !rest || at < rest.from || at >= rest.until;
    });
  }

  /** Whatever their order. */
  #seeJobs(jobs: readonly ConfiguredJob[]): void {
    if (jobs.length === this.#jobs.size && jobs.every((job) => isSame(job, this.#jobs.get(job.id)))) return;
    this.#jobs = new Map(jobs.map((job) => [job.id, job]));
    this.wake();
  }
}

const isSame = (job: ConfiguredJob, known: ConfiguredJob | undefined): boolean =>
  job.disable === known?.disable &&
  job.source === known.source &&
  job.target === known.target &&
  job.schedule === known.schedule &&
  job.remove_job === known.remove_job;

const isWaiting = ({ fail_count, pid, last_sync, remove_job }: JobRow, at: number): boolean =>
  fail_count === 0 && pid === undefined && remove_job === undefined && last_sync > 0 && last_sync <= at;
