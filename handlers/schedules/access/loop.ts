import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import type { CtUser, Sighting } from '../../../src/core/node-program/nodes.ts';
import { ACCESS_SCHEDULES } from '../../../src/core/people/access-schedules.ts';
import { isGuestDestroyed } from '../../../src/core/store/set-aside.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { type Attempt, attempt } from '../../cluster/reading/attempt.ts';
import { readGuestAccounts, withoutForbiddenVms } from '../../ssh/accounts/guest-accounts.ts';
import { readCloudInitUser, withoutOwnerKeys } from '../../ssh/accounts/owner-keys.ts';
import { mayBeGrantedGuest } from '../../ssh/grants/granted-guest.ts';
import { endOfPeriod, type GrantPeriod, isRecorded } from '../../ssh/grants/history.ts';
import {
  type AccessMemory,
  accessMemorySchema,
  type Closer,
  type GuestAccessCheck,
} from '../../ssh/grants/memories.ts';
import { describeClosings, postClosed, problemOf, showAlerts, unreadProblem } from './alert.ts';
import { isPauseOver, nextPause, requestClosing, whyClosingFailed } from './closing.ts';
import { bootTimeOf, hasStartedAnew, SAME_START_MS, whyDue } from './due.ts';
import { type AccessVerdict, type Closing, type GuestFacts, judgeGuest } from './judge.ts';
import { type AccessRecords, readAccessRecords, readChanges } from './records.ts';
import { endsToFollow, isClosingUnderWay, judgeUnread, PATIENCE_MS, visitsInTurn, whenToAlert } from './round.ts';
import { tellShutOut } from './shut-out.ts';

/**
 * The loop of the three schedules that look into guests: choose, read, judge, ask, pause. Each asks only for what the
 * judge has put under its name, since policies and budgets go by that. A sighting may cause a read, but never a change.
 */

const { ended: ENDED, afterStart: AFTER_START, nightly: NIGHTLY } = ACCESS_SCHEDULES;

export async function closeEndedAccess(schedule: Closer, context: ScheduleContext): Promise<void> {
  const recalled = await context.recall(accessMemorySchema, ENDED);
  const { clock } = context;
  if (recalled?.since === undefined && clock.check?.isInDoubt()) return;
  const memory = { seenUntil: 0, guests: {}, ...structuredClone(recalled), since: recalled?.since ?? clock.now() };
  await new Round(schedule, memory, await readAccessRecords(context), context).run();
  await showAlerts(memory, context);
  // As in the store, what is undefined is left out.
  const after = JSON.parse(JSON.stringify(memory));
  if (!isDeepStrictEqual(after, recalled)) await context.remember(after, ENDED);
}

interface Visit {
  readonly guest: Guest;
  readonly check: GuestAccessCheck;
  readonly cause: NonNullable<ReturnType<typeof whyDue>>;
  readonly hasStarted: boolean;
  readonly ends: readonly GrantPeriod[];
}

type Read = Pick<GuestFacts, 'users' | 'cloudInitUser'> & Pick<GuestFacts['place'], 'mac'>;

class Round {
  readonly #schedule: Closer;
  readonly #memory: AccessMemory;
  readonly #context: ScheduleContext;
  readonly #now: number;
  readonly #isClockInDoubt: boolean;
  readonly #programs = new Map<string, Promise<string | undefined>>();
  #records: AccessRecords;

  constructor(schedule: Closer, memory: AccessMemory, records: AccessRecords, context: ScheduleContext) {
    this.#schedule = schedule;
    this.#memory = memory;
    this.#records = records;
    this.#context = context;
    this.#now = context.clock.now();
    this.#isClockInDoubt = context.clock.check?.isInDoubt() ?? false;
  }

  async run(): Promise<void> {
    // Monitoring reports a cluster that does not answer, and the uptimes will still be there afterwards.
    const guests = this.#hasWork() ? await unlessFailed(() => this.#context.reader.guests()) : undefined;
    if (!guests) return;
    await this.#followAbsent(guests);
    // Nobody logs in to a guest that has stopped before its alert was due, and its next start is checked.
    for (const check of guests.flatMap(({ vmid, status }) => (status !== 'running' && this.#memory.guests[vmid]) || []))
      if (check.problem && check.problem.showAt > this.#now) check.problem = undefined;
    const visits = await this.#choose(guests.filter(({ status }) => status === 'running'));
    if (visits.length === 0) return;
    const reads = await mapWithLimit(visits, ({ guest }) => attempt(() => this.#read(guest)));
    const before = this.#records;
    this.#records = await readAccessRecords(this.#context);
    const sightings = await this.#context.nodes.sightings?.all();
    await mapWithLimit([...visits.entries()], async ([index, visit]) => {
      const { vmid } = visit.guest;
      // Where a run began meanwhile, its keys would be compared with the wrong records.
      const hasChanged = !isDeepStrictEqual(before.byVmid.get(vmid), this.#records.byVmid.get(vmid));
      if (hasChanged || this.#records.isBusy(vmid, visit.ends.length > 0)) return;
      await this.#conclude(visit, reads[index]!);
      this.#save(visit.guest, visit.check, sightings);
    });
  }

  #save({ vmid }: Guest, check: GuestAccessCheck, sightings: ReadonlyMap<number, Sighting> | undefined): void {
    this.#memory.guests[vmid] = { ...check, verdict: this.#verdictOn(vmid, sightings?.get(vmid), check) };
  }

  #hasWork(): boolean {
    const isOpen = ({ problem, closers, owners, triedAt }: GuestAccessCheck) =>
      problem || closers || (owners && !triedAt);
    if (this.#schedule === NIGHTLY || Object.values(this.#memory.guests).some(isOpen)) return true;
    if (this.#schedule === AFTER_START) return this.#records.firstGrantAt !== undefined;
    return [...this.#records.byVmid.keys()].some((vmid) => this.#endsIn(vmid).length > 0);
  }

  #seenUntil = (check: GuestAccessCheck | undefined): number => check?.seenUntil ?? this.#memory.seenUntil;

  #endsIn(vmid: number): readonly GrantPeriod[] {
    const seenUntil = this.#seenUntil(this.#memory.guests[vmid]);
    const periods = this.#records.lastPeriods(vmid);
    return endsToFollow(periods, { now: this.#now, seenUntil, isClockInDoubt: this.#isClockInDoubt });
  }

  /** Forgets the guests that are gone, and has the records of their ended grants removed. */
  async #followAbsent(guests: readonly Guest[]): Promise<void> {
    const { nodes } = this.#context;
    const listed = new Map(guests.map((guest) => [guest.vmid, guest]));
    const checks = this.#memory.guests;
    const sightings = await nodes.sightings?.all();
    const known = [...this.#records.byVmid.keys(), ...Object.keys(checks).map(Number), ...(sightings?.keys() ?? [])];
    for (const vmid of new Set(known)) {
      const [guest, check] = [listed.get(vmid), checks[vmid] ?? {}];
      const ends = this.#endsIn(vmid).filter(({ grant }) => !guest || !mayBeGrantedGuest(guest, grant));
      const records = ends.filter(isRecorded).map(({ grant }) => grant);
      const isRemembered = !guest && (ends.length > 0 || check.start || check.owners || sightings?.has(vmid));
      if (records.length === 0 && !isRemembered) delete check.absence;
      if (records.length > 0 ? this.#schedule === AFTER_START : !isRemembered) continue;
      if (check.absence && !isPauseOver(check.absence, this.#now) && this.#schedule !== NIGHTLY) continue;
      checks[vmid] = { ...check, absence: nextPause(check.absence, this.#now) };
      // Without the right to see a guest, Proxmox answers as if there were none.
      if (!guest && !(await isGuestDestroyed(vmid, this.#context))) continue;
      for (const grant of records) if (!this.#records.needsRecord(grant)) await this.#ask(grant, false);
      if (guest) continue;
      await nodes.sightings?.forget(vmid);
      // What a restore brings back under this number has come back, and is no end that was missed.
      if (this.#records.byVmid.has(vmid)) checks[vmid] = { seenUntil: this.#now, absence: checks[vmid].absence };
      else delete checks[vmid];
    }
  }

  async #choose(running: readonly Guest[]): Promise<readonly Visit[]> {
    const { nodes } = this.#context;
    const sightings = await nodes.sightings?.all();
    const open = running.flatMap(({ vmid }) => this.#memory.guests[vmid] ?? []).filter(({ problem }) => problem);
    const since = open.reduce((earliest, { triedAt = 0 }) => Math.min(earliest, triedAt), this.#now);
    const changedAt = open.length > 0 ? await readChanges(since, this.#context) : undefined;
    const due: Visit[] = [];
    for (const guest of running) {
      const visit = await this.#visitOf(guest, sightings?.get(guest.vmid), changedAt?.(guest.vmid));
      if (visit) due.push(visit);
    }
    const strangers = due.filter(({ guest }) => !this.#records.byVmid.has(guest.vmid));
    const reachable = strangers.map(({ guest }) => guest).filter(({ node }) => nodes.has(node));
    const allowed = new Set(await withoutForbiddenVms(reachable, nodes));
    const forbidden = new Set(strangers.filter(({ guest }) => !allowed.has(guest)));
    // A VM that root has not allowed is not asked about again until its next start.
    for (const { guest, check } of forbidden) {
      const start = { node: guest.node, at: bootTimeOf(guest, this.#now), isChecked: true };
      Object.assign(check, { start, isUnread: undefined, pause: nextPause(check.pause, this.#now) });
      this.#save(guest, check, sightings);
    }
    const readable = due.filter((visit) => !forbidden.has(visit));
    return visitsInTurn(readable, this.#schedule);
  }

  async #visitOf(guest: Guest, sighting?: Sighting, changedAt?: number): Promise<Visit | undefined> {
    const { vmid, uptime = 0 } = guest;
    const check = { ...this.#memory.guests[vmid] };
    const ends = this.#endsIn(vmid).filter(({ grant }) => mayBeGrantedGuest(guest, grant));
    if (this.#records.isBusy(vmid, ends.length > 0)) return undefined;
    const firstGrant = { here: this.#records.byVmid.get(vmid)?.[0]?.fromMs, anywhere: this.#records.firstGrantAt };
    const hasStarted = hasStartedAnew(guest, check, firstGrant, this.#now);
    const unseen = ends.map(endOfPeriod).filter((end) => end > this.#seenUntil(check) || !check.start);
    const cause = whyDue(check, {
      schedule: this.#schedule,
      now: this.#now,
      uptime,
      hasStarted,
      changedAt: check.problem && changedAt,
      unseenEnd: unseen.length > 0 ? Math.max(...unseen) : undefined,
      sighting: sighting && { at: sighting.at, verdict: this.#verdictOn(vmid, sighting, check) },
      under: check.closers?.includes(this.#schedule) ? await this.#conditionsOn(guest.node) : undefined,
    });
    return cause && { guest, check, cause, hasStarted, ends };
  }

  /** Each node is asked once. */
  async #conditionsOn(node: string): Promise<string> {
    const { nodes, isReadOnly } = this.#context;
    const readHash = async () => (await nodes.hello(node)).sha256;
    if (!this.#programs.has(node)) this.#programs.set(node, unlessFailed(readHash));
    return [isReadOnly, await this.#programs.get(node)].join(' ');
  }

  async #read(guest: Guest): Promise<Read> {
    const { nodes, reader } = this.#context;
    const users = await withoutOwnerKeys(await readGuestAccounts(guest, nodes), guest, reader);
    const { mac } = await reader.guestDetail(guest);
    return { users, mac, cloudInitUser: await readCloudInitUser(guest, reader) };
  }

  #judge(
    vmid: number,
    { users, mac, cloudInitUser }: Read,
    check: GuestAccessCheck,
    hasStarted: boolean,
  ): AccessVerdict {
    const { cluster, storeDoubt } = this.#context;
    const records = this.#records;
    return judgeGuest({
      ...{ place: { cluster, vmid, mac }, users, cloudInitUser, hasStarted },
      ...{ history: records.historyOf(vmid, users), queued: records.queuedIn(vmid), isAwaited: records.isAwaited },
      ...{ now: this.#now, isClockInDoubt: this.#isClockInDoubt, storeDoubt },
      ...{ since: this.#memory.since, seenUntil: this.#seenUntil(check), owners: check.owners ?? {} },
    });
  }

  /** When this changes, by another sighting or by a change of the grants, the guest is read. */
  #verdictOn(vmid: number, sighting: Sighting | undefined, check: GuestAccessCheck): string | undefined {
    if (!sighting) return undefined;
    const mac = check.mac ?? this.#records.byVmid.get(vmid)?.at(-1)?.grant.identity;
    const { closings, findings, owners } = this.#judge(vmid, { users: sighting.users, mac }, check, false);
    if (closings.length + findings.length + Object.keys(owners).length === 0) return undefined;
    const verdict = JSON.stringify([closings, findings.map(({ says }) => says), owners]);
    return createHash('sha256').update(verdict).digest('hex').slice(0, 12);
  }

  /** Updates the visit's `check`. */
  async #conclude(visit: Visit, read: Attempt<Read>): Promise<void> {
    const { guest, check, cause } = visit;
    const now = this.#now;
    const hasStarted = visit.hasStarted || check.start?.isChecked === false;
    if (cause !== 'look')
      Object.assign(check, { pause: nextPause(cause === 'news' ? undefined : check.pause, now), hadTurn: [] });
    check.triedAt = now;
    check.start = { node: guest.node, at: bootTimeOf(guest, now), isChecked: !hasStarted };
    if ('failed' in read) return this.#noteUnread(visit, read.failed, hasStarted);

    const verdict = this.#judge(guest.vmid, read.value, check, hasStarted);
    check.start.isChecked = now - check.start.at >= 2 * SAME_START_MS;
    if (check.problem?.findings.length === 0) check.problem = undefined;
    Object.assign(check, { mac: read.value.mac, isUnread: undefined });
    check.owners = Object.keys(verdict.owners).length > 0 ? verdict.owners : undefined;
    if (!this.#isClockInDoubt) check.seenUntil = now;
    await this.#readResult(guest, check, verdict);
    const isUnderWay = await this.#takeTurn(guest, check, verdict.closings, read.value.users);
    if (verdict.findings.length === 0) check.problem = undefined;
    else if (!isUnderWay || !check.problem) {
      const showAt = whenToAlert(check.problem?.showAt, isUnderWay, now);
      check.problem = { ...(await problemOf(guest, verdict.findings, check.whyNotClosed, this.#context)), showAt };
    }
    if (hasStarted && check.problem) await tellShutOut(guest, verdict.findings, check.problem.showAt, this.#context);
  }

  #noteUnread({ guest, check, ends }: Visit, why: string, hasStarted: boolean): void {
    // A removal that a person asked for has reported its own result.
    const hasEnd = ends.some(isRecorded);
    const { triesAgain, alerts } = judgeUnread({
      hadGrant: this.#records.byVmid.has(guest.vmid),
      hasProblem: check.problem !== undefined,
      hasStarted,
      hasEnd,
      uptime: guest.uptime ?? 0,
    });
    check.isUnread = triesAgain || undefined;
    if (!check.isUnread && check.start) check.start.isChecked = true;
    check.asked = undefined;
    check.hadTurn = check.closers;
    if (alerts) check.problem ??= { ...unreadProblem(guest, why, hasEnd), showAt: this.#now + PATIENCE_MS };
  }

  async #readResult(guest: Guest, check: GuestAccessCheck, { closings }: AccessVerdict): Promise<void> {
    const { asked } = check;
    check.asked = undefined;
    check.closers = closings.length > 0 ? [...new Set(closings.map(({ by }) => by))] : undefined;
    if (!check.closers) check.whyNotClosed = undefined;
    if (!asked) return;
    if (!check.closers) await postClosed(guest, asked, this.#context);
    else check.whyNotClosed = await whyClosingFailed(asked.requests, asked.at, this.#context);
  }

  /** Asks for this schedule's closings, and resolves whether something is under way that has not failed before. */
  async #takeTurn(guest: Guest, check: GuestAccessCheck, closings: readonly Closing[], users: readonly CtUser[]) {
    const { hadTurn = [] } = check;
    const isNight = this.#schedule === NIGHTLY;
    const own = closings.filter(({ by }) => by === this.#schedule);
    if (own.length > 0 && (isNight || !hadTurn.includes(this.#schedule))) {
      check.hadTurn = [...new Set([...hadTurn, this.#schedule])];
      check.under = await this.#conditionsOn(guest.node);
      const requests: string[] = [];
      for (const [person, ofPerson] of Map.groupBy(own, (closing) => closing.person)) {
        const locks = ofPerson.some((closing) => closing.locks);
        const { request, refused } = await this.#ask({ person, vmid: guest.vmid }, locks);
        if (request) requests.push(request.id);
        else check.whyNotClosed = refused;
      }
      if (requests.length > 0) check.asked = { at: this.#now, requests, ...describeClosings(own, users) };
    }
    return isClosingUnderWay(check, { schedule: this.#schedule, now: this.#now, runs: (by) => this.#context.runs(by) });
  }

  /** Only at night may a site's policy have people approve it. */
  #ask(account: { readonly person: string; readonly vmid: number }, locks: boolean) {
    return requestClosing(account, { locks, nowOrNever: this.#schedule !== NIGHTLY }, this.#context);
  }
}
