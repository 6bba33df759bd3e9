import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { MINUTE, toSeconds } from '../../src/core/basics/time-units.ts';
import type { Clock } from '../../src/core/clock.ts';
import {
  type HungRead,
  heldWorkers,
  MAX_HELD_WORKERS,
  QUIET_FOR,
  storageOfSubject,
  type WorkerGateControl,
  type WorkerGateParts,
} from '../../src/core/cluster/hung-reads.ts';
import { unlessFailed } from '../../src/core/failure.ts';
import { currentDeadline, outsideDeadline } from '../../src/core/waiting/bystanders.ts';
import { isTimeoutAnswer, isTimeoutError, wasConnectionCut } from './error-kinds.ts';
import { HeldBack } from './held-back.ts';
import type { ApiParams, ApiResponse } from './http.ts';
import { HungReadRecords } from './hung-read-records.ts';
import { NotConnected } from './tls.ts';
import { type LineTimer, WorkerMeter } from './worker-meter.ts';
import { NodeReports, REPORT_IS_FRESH_AFTER, type WorkerRead } from './worker-reads.ts';
import { type Decision, decide, type Situation } from './worker-rules.ts';

/** A read that takes this long is recorded until it answers, so that it counts even if the line or the bot dies first. */
const OVERDUE_MS = 2_000;
/** A command does not wait much longer than this for a storage that it can do without. */
const SLOW_MS = 1_000;
const PING_MS = 3_000;
/** The pause before a hung read is judged, and between two questions to the node program. */
const REVIEW_EVERY = MINUTE;

const WorkersAnswer = z.object({ held: z.number() });
/** A large journal is only slow, so its second try asks for no line. */
const EMPTY_LOG = { limit: 1, since: '2100-01-01' };

interface Read {
  readonly path: string;
  readonly query: ApiParams;
}

type Send = (read: Read, timeoutMs?: number) => Promise<ApiResponse>;

interface Running extends WorkerRead {
  readonly began: number;
  readonly ended: Promise<void>;
  /** Its worker is counted in the records. */
  isRecorded: boolean;
}

/**
 * Every read of monitoring, commands and plans passes here. Of those that can hold a worker of pvedaemon for good, a node
 * gets one for each subject and two in all. One that has timed out keeps its place for as long as worker-rules.ts says.
 */
export class WorkerGate implements WorkerGateControl {
  readonly #cluster: string;
  readonly #clock: Pick<Clock, 'now'>;
  /** Sends a read past the gate. */
  readonly #send: Send;
  readonly #meter: WorkerMeter;
  readonly #records: HungReadRecords;
  readonly #reports = new NodeReports();
  readonly #running = new Set<Running>();
  readonly #slowSubjects = new Set<string>();
  readonly #reviews = new Map<string, Promise<void>>();
  readonly #reviewedAt = new Map<string, number>();

  constructor(cluster: string, clock: Pick<Clock, 'now'>, send: Send, timer?: LineTimer) {
    this.#cluster = cluster;
    this.#clock = clock;
    this.#send = send;
    this.#meter = new WorkerMeter((path) => send({ path, query: {} }), timer);
    this.#records = new HungReadRecords(cluster);
  }

  attach(parts: WorkerGateParts): void {
    this.#records.parts = parts;
  }

  /** Whether this storage has ever answered, but late. */
  isSlow(storage: string): boolean {
    return this.#slowSubjects.has(`storage/${storage}`);
  }

  /** For how long a read of this storage has been under way, if one is. */
  underWayMs(node: string, storage: string): number | undefined {
    const read = this.#runningOn(node).find(({ subject }) => subject === `storage/${storage}`);
    return read && performance.now() - read.began;
  }

  /** Whether a read of this storage can only be waiting for its turn in a queue that moves. */
  keepsBack(node: string, storage: string): boolean {
    const isMoving = this.#runningOn(node).some(({ began }) => performance.now() - began < SLOW_MS);
    return isMoving && this.underWayMs(node, storage) === undefined;
  }

  saved(): Promise<void> {
    return this.#records.saved;
  }

  /** Sends the read when it is its turn, or throws HeldBack. */
  async pass(read: Read, send: () => Promise<ApiResponse>): Promise<ApiResponse> {
    const work = this.#reports.workerReadOf(read.path, read.query);
    if (!work) {
      const answer = await send();
      if (!read.query['type'])
        this.#reports.take(read.path, (answer.body as { data?: unknown } | null | undefined)?.data, this.#now());
      return answer;
    }
    await this.#records.load();
    // A command does not wait for the next review of its storage, unless that is known to hang.
    const own = currentDeadline() && storageOfSubject(work.subject) && this.#records.find(work);
    if (own && !own.wasHeld && !own.wasAway && this.#now() - own.at >= REVIEW_EVERY / 2)
      await this.#inTurn(work.node, () => this.#reviewNode(work.node, 'waits', own));
    // Monitoring can wait, so that it does not lose both places to one slow spell. Commands and runs cannot.
    const isPolled = read.path.includes('/disks/') || (read.query['content'] === 'backup' && !read.query['vmid']);
    const group = isPolled && !currentDeadline() ? work.group : undefined;
    // With one place taken, a line that has dropped must not cost monitoring the other.
    let mustPing = group !== undefined;
    for (;;) {
      const ahead = this.#readsAhead(work, group);
      const hung = this.#records.all.find(({ node, workers }) => node === work.node && workers > 0);
      if (ahead.length > 0) await Promise.race(ahead.map(({ ended }) => ended));
      else if (!hung || !mustPing) return this.#run(work, read, send);
      else if (await this.#answers(work.node)) mustPing = false;
      else throw new HeldBack(this.#cluster, work, hung, true);
    }
  }

  /** Returns the reads that this one must wait for. It throws if waiting would not help. */
  #readsAhead(work: WorkerRead, group: WorkerRead['group']): Running[] {
    const { node, subject, touches } = work;
    const running = this.#runningOn(node);
    const overlaps = (other: Running) =>
      touches.includes(other.subject) || other.touches.includes(subject) || (group && other.group);
    const alike = running.filter((other) => overlaps(other) && (!work.isBrief || other.isRecorded));
    if (alike.length > 0) return alike;
    const hung = this.#records.all.filter((read) => read.node === node);
    const own = hung.find((read) => touches.includes(read.subject));
    const cause = own ?? hung.find((read) => group && this.#pauses(read, group));
    const places = work.isSuspect ? MAX_HELD_WORKERS - 1 : MAX_HELD_WORKERS;
    if (!cause && this.#workersInUse(node) < places) return [];
    if (!cause && running.length > 0) return running;
    // Where monitoring is off, nothing else looks for signs of recovery.
    void this.#reviewIfDue(node);
    // With nothing under way, only hung reads can have used up the places.
    throw new HeldBack(this.#cluster, work, cause ?? hung.find(({ workers }) => workers > 0)!, !own);
  }

  /** A timeout that nothing explains pauses its own group, and briefly the other too: the whole node may be overloaded. */
  #pauses({ path, query, since, at, workers, wasHeld, wasAway }: HungRead, group: WorkerRead['group']): boolean {
    const own = this.#reports.workerReadOf(path, query)?.group;
    if (!own || workers === 0 || wasHeld || wasAway) return false;
    return this.#now() < (own === group ? at + QUIET_FOR : since + REPORT_IS_FRESH_AFTER);
  }

  #runningOn(node: string): Running[] {
    return [...this.#running].filter((other) => other.node === node);
  }

  #workersInUse(node: string): number {
    return heldWorkers(this.#records.all, node) + this.#runningOn(node).filter(({ isRecorded }) => !isRecorded).length;
  }

  async #run(work: WorkerRead, { path, query }: Read, send: () => Promise<ApiResponse>, isRetry = false) {
    const { node, subject } = work;
    const [at, began, ended] = [this.#now(), performance.now(), Promise.withResolvers<void>()];
    const running: Running = { ...work, began, ended: ended.promise, isRecorded: false };
    const record = () => {
      const before = this.#records.find(work);
      if (running.isRecorded && before) return;
      running.isRecorded = true;
      const tried = { node, subject, path, query, at, uptime: this.#reports.node(node)?.uptime };
      const { since = at, workers = 0, isMeasured } = before ?? {};
      this.#records.set(work, { ...tried, since, isMeasured, workers: workers + 1 });
    };
    const earlier = this.#records.find(work);
    const takeBack = () => {
      const counted = running.isRecorded ? this.#records.find(work) : undefined;
      if (!counted) return;
      this.#records.set(
        work,
        counted.workers > 1 ? { ...(earlier ?? counted), workers: counted.workers - 1 } : undefined,
      );
    };
    const noteTimeout = async () => {
      record();
      this.#amend(work, { wasCutOff: !(await this.#answers(node)) });
    };
    this.#running.add(running);
    if (isRetry) record();
    const timer = setTimeout(record, OVERDUE_MS);
    try {
      const answer = await send();
      // A 596 also comes of a wrong certificate between two nodes, and then no worker was reached.
      if (isTimeoutAnswer(answer) && !/certificate|tls|ssl/i.test(answer.reason)) await noteTimeout();
      else if (isRetry && answer.status <= 500 && ![401, 403].includes(answer.status)) this.#records.set(work);
      else takeBack();
      if (answer.status === 200 && performance.now() - began > SLOW_MS) this.#slowSubjects.add(subject);
      return answer;
    } catch (error) {
      const isCut = wasConnectionCut(error);
      // A connection that is cut at once was stale. When the bot itself closes one, its record stays as it is.
      if (isTimeoutError(error) || (isCut && performance.now() - began >= OVERDUE_MS)) await noteTimeout();
      else if (isCut || error instanceof NotConnected) takeBack();
      throw error;
    } finally {
      clearTimeout(timer);
      this.#running.delete(running);
      ended.resolve();
    }
  }

  #amend(place: Pick<HungRead, 'node' | 'subject'>, fields: Partial<HungRead>): void {
    const read = this.#records.find(place);
    if (read && !isDeepStrictEqual(read, { ...read, ...fields })) this.#records.set(read, { ...read, ...fields });
  }

  /** pveproxy answers this without a worker. */
  #answers(node: string): Promise<boolean> {
    return this.#send({ path: `/nodes/${node}/version`, query: {} }, PING_MS).then(
      ({ status }) => status === 200,
      () => false,
    );
  }

  async review(): Promise<readonly HungRead[]> {
    await this.#records.load();
    await Promise.all([...new Set(this.#records.all.map(({ node }) => node))].map((node) => this.#reviewIfDue(node)));
    return this.#records.all;
  }

  async recheck(node: string, isConfirmed: boolean) {
    await this.#records.load();
    const hungThere = () => this.#records.all.filter((read) => read.node === node);
    const before = hungThere();
    await this.#inTurn(node, () => this.#reviewNode(node, isConfirmed ? 'confirmed' : 'asked'));
    return { before, after: hungThere() };
  }

  #reviewIfDue(node: string): Promise<void> | undefined {
    const isDue = Math.abs(this.#now() - (this.#reviewedAt.get(node) ?? 0)) >= REVIEW_EVERY;
    if (!isDue) return this.#reviews.get(node);
    this.#reviewedAt.set(node, this.#now());
    return this.#inTurn(node, () => this.#reviewNode(node));
  }

  #inTurn(node: string, review: () => Promise<void>): Promise<void> {
    const done = Promise.resolve(this.#reviews.get(node))
      .then(() => outsideDeadline(review))
      .catch((error: unknown) =>
        this.#records.parts?.log.warn(
          { cluster: this.#cluster, node, error: String(error) },
          'a hung read was not checked',
        ),
      );
    this.#reviews.set(node, done);
    return done;
  }

  async #reviewNode(node: string, person?: Situation['person'], only?: HungRead): Promise<void> {
    const isRipe = ({ at }: HungRead) => person !== undefined || Math.abs(this.#now() - at) >= REVIEW_EVERY;
    const isUnderWay = ({ subject }: HungRead) => this.#runningOn(node).some((other) => other.subject === subject);
    const wanted = this.#records.all.filter((read) => (only ? read === only : read.node === node));
    const places = wanted.filter((read) => isRipe(read) && !isUnderWay(read));
    if (places.length === 0 || this.#reports.node(node)?.status === 'offline' || !(await this.#answers(node))) return;
    let [seen, measured]: (number | undefined)[] = [];
    for (const place of places) {
      // Each try may take another worker, so the node is asked before each. Once all were free, none of these reads has one.
      if (seen !== 0) seen = await this.#countHeldWorkers(node);
      const { workers, isAway, kind } = this.#reports.situationOf(place, this.#now());
      const isMeasured = seen === undefined && workers > 0 && !isAway && kind !== 'server' && person !== 'confirmed';
      if (isMeasured) measured ??= await this.#measure(place, person === 'asked');
      if (workers > 0) this.#amend(place, { isMeasured });
      if (isMeasured && measured === 1) this.#amend(place, { workers: 1 });
      const read = this.#records.find(place);
      if (!read || isUnderWay(read)) continue;
      const others = this.#records.all.filter(
        (other) => other.node === node && other !== read && other.workers > 0 && !isUnderWay(other),
      );
      const held = isMeasured ? measured : seen;
      const decision = await this.#apply({ ...this.#reports.situationOf(read, this.#now()), others, person, held });
      if (decision !== 'wait' && measured !== 0) measured = undefined;
      // A sign that has proved wrong is not believed for the next read.
      if (decision === 'insist' && this.#records.find(read)) return;
    }
  }

  async #apply(read: Situation): Promise<Decision> {
    const { node, subject, held } = read;
    const { decision, why } = decide(read);
    this.#records.parts?.log.debug(
      { cluster: this.#cluster, node, subject, held, decision, why },
      'a hung read was checked',
    );
    if (decision === 'release') {
      this.#amend(read, { workers: 0, wasHeld: false });
      return this.#apply({ ...read, workers: 0 });
    }
    // A read that has only just timed out may be the one whose worker waits.
    const recent = read.others.filter(({ at }) => this.#now() - at < REVIEW_EVERY).length;
    // A measurement may be too cautious, so it does not prove a hang. But the line no longer explains the timeout.
    if ((held ?? 0) > recent && read.workers > 0)
      this.#amend(read, { wasCutOff: false, wasHeld: read.wasHeld || !read.isMeasured });
    if (read.isAway) this.#amend(read, { wasAway: true });
    if (decision === 'forget') this.#records.set(read);
    const hasRoom = () => this.#workersInUse(node) < MAX_HELD_WORKERS;
    const running = () => this.#runningOn(node).map(({ ended }) => ended);
    while (decision === 'try' && !hasRoom() && running().length > 0) await Promise.race(running());
    if ((decision === 'try' && hasRoom()) || (decision === 'insist' && (hasRoom() || running().length === 0)))
      await this.#retry(read);
    return decision;
  }

  /** Returns how many workers wait at most, or undefined if the token may not measure that. */
  async #measure(place: HungRead, isAsked: boolean): Promise<number | undefined> {
    const { node } = place;
    const newest = this.#records.all.reduce(
      (one, read) => (read.node === node && read.at > one.at ? read : one),
      place,
    );
    // The slow read starts programs, so it could lose the last worker to a root disk that hangs.
    const isFull = heldWorkers(this.#records.all, node) >= MAX_HELD_WORKERS;
    if (isFull && !this.#reports.doesRootDiskAnswer(newest)) return MAX_HELD_WORKERS;
    const result = await this.#meter.measure(node, this.#now(), isAsked ? 0 : this.#now() - newest.at);
    if (typeof result === 'number') return result;
    if (result === 'hung') this.#amend(place, { workers: MAX_HELD_WORKERS });
    if (result === 'hung' && !(await this.#answers(node))) this.#meter.forget(node);
    return result === 'refused' ? undefined : MAX_HELD_WORKERS;
  }

  /** Only the very read that hung shows that it works again. */
  async #retry({ node, subject, path, query }: HungRead): Promise<void> {
    const read = { path, query: subject === 'journal' ? EMPTY_LOG : query };
    const work = { touches: [subject], ...this.#reports.workerReadOf(path, query), node, subject };
    await this.#run(work, read, () => this.#send(read), true);
  }

  /** It is undefined without the node account, and for a node program that cannot tell. */
  async #countHeldWorkers(node: string): Promise<number | undefined> {
    const nodes = this.#records.parts?.nodes;
    if (!nodes?.has(node)) return undefined;
    const answer = (await unlessFailed(() => nodes.systemFacts(node, { workers: {} })))?.['workers'];
    return answer?.state === 'ok' ? WorkersAnswer.safeParse(answer.facts).data?.held : undefined;
  }

  #now(): number {
    return toSeconds(this.#clock.now());
  }
}
