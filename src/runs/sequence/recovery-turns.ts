import { Failed } from '../../core/failure.ts';
import { type MemberPlan, membersOfPlan } from '../../core/plans/members.ts';
import { isNodeCall, type OffNode } from '../../core/plans/plan.ts';
import { throwIfInterrupted } from '../abort-signal.ts';
import { awaitLine } from '../steps/broken-line.ts';
import type { RunContext, RunJournal } from '../steps/journal.ts';
import { STOPPED_ON_REQUEST } from '../undo/undo.ts';
import type { FailedNode } from './failed-node.ts';
import { GivingBack } from './give-back.ts';
import {
  afterRecordsOf,
  endOf,
  findGivenUpStep,
  groupsToStart,
  isHalfWay,
  isRestored,
  isStartSlow,
  nextToRestore,
  restoreOf,
  startOf,
  startOrderOf,
  takeOverOf,
} from './joint-recovery.ts';
import type { EndRun, StepPerformer } from './run-course.ts';

const WATCH_PAUSE_MS = 5000;
/** A broken connection is waited for without end. These tries are for any other check that has no result. */
const TRIES_OF_LAST_CHECK = 12;

/**
 * The order of a recovery: replicas and shared disks in groups, and then the restores beside each other. All that it goes
 * by is in the journal, so a process that resumes the run goes through the same turns.
 */
export class RecoveryTurns {
  /** A line for each guest that was given up while the run went on. */
  readonly failureLines: string[] = [];
  /** What those guests leave behind. It is stored, for a process that resumes the run. */
  readonly left: string[];
  /** The turns of guests whose slow start is followed while the run goes on with the others. */
  readonly slowTurns: Promise<unknown>[] = [];
  readonly off: OffNode | undefined;
  readonly #context: RunContext;
  readonly #journal: RunJournal;
  readonly #node: FailedNode;
  readonly #steps: StepPerformer;
  readonly #givingBack: GivingBack;
  readonly #members: readonly MemberPlan[];
  /** No further restore begins. */
  #ending: EndRun | undefined;
  /** Open restores are stopped too, and no further guest starts. */
  #halt: EndRun | undefined;

  constructor(context: RunContext, journal: RunJournal, node: FailedNode, steps: StepPerformer) {
    const { left, plan } = context.request;
    this.#context = context;
    this.#journal = journal;
    this.#node = node;
    this.#steps = steps;
    this.#givingBack = new GivingBack(context, journal);
    this.#members = membersOfPlan(plan);
    this.left = [...left];
    this.off = plan.steps.findLast(({ whileOff }) => whileOff)?.whileOff;
  }

  async performAll(): Promise<EndRun | undefined> {
    const groups = groupsToStart(this.#members);
    for (const [index, group] of groups.entries()) {
      const endRun = await this.#startGroup(group, index === 0);
      if (endRun) return endRun;
    }
    const restored = this.#members.filter(isRestored);
    if (restored.length === 0) return undefined;
    // The last check of a joint plan has asked the node only for the guests that need no restore.
    const isUnasked = groups.length === 0 && this.#context.request.plan.members && this.#journal.rows.length === 0;
    const danger = isUnasked && (await this.#node.whyMayBeOn(this.off, false));
    return danger ? this.#steps.stop(`no guest was started: ${danger}`) : this.#restoreAll(restored);
  }

  /** A failure ends a recovery of one guest like any other run. */
  isGivenUp(member: MemberPlan): boolean {
    return this.#context.request.plan.members !== undefined && findGivenUpStep(member, this.#journal) !== undefined;
  }

  /** A restored guest has checks of its own, in place of those that a pause brings about. */
  checksNodeItself(n: number): boolean {
    return this.#members.some((member) => n >= member.first && n < endOf(member) && isRestored(member));
  }

  /** Gives back each guest that the run has begun with and not started. Resolves lines about what is still there. */
  async giveBackUnstarted(): Promise<readonly string[]> {
    const left: string[] = [];
    const unstarted = this.#members.filter((member) => isHalfWay(member, this.#journal) && !this.isGivenUp(member));
    const isNodeBack = this.#context.cutOff !== undefined && (await this.#isNodeBack());
    for (const member of unstarted) left.push(...(await this.#givingBack.giveBack(member, isNodeBack)));
    return [...new Set(left)];
  }

  /** If their node is back, it has booted without the guests that were given back. Resolves lines about those that stay down. */
  async startAtHome(): Promise<readonly string[]> {
    const back = this.#members.filter((member) => this.#givingBack.isGivenBack(member));
    if (back.length === 0 || !(await this.#isNodeBack())) return [];
    const left: string[] = [];
    for (const member of back.sort((a, b) => startOrderOf(a) - startOrderOf(b)))
      left.push(...(await this.#givingBack.startAtHome(member)));
    return left;
  }

  async #isNodeBack(): Promise<boolean> {
    return this.off !== undefined && this.#node.isMember(this.off.node);
  }

  /** No guest of a group starts until the node program has found the failed node, and all their addresses, silent. */
  async #startGroup(group: readonly MemberPlan[], isFirst: boolean): Promise<EndRun | undefined> {
    const isNew = group.every(({ first }) => !this.#journal.hasBegun(first));
    const off = group.flatMap(({ plan }) => plan.steps).find(({ whileOff }) => whileOff)?.whileOff;
    const danger = isNew && !isFirst && (await this.#node.whyMayBeOn(off));
    if (danger) return this.#noFurtherGuest(danger);
    const endRun = await firstEnd(group.map((member) => this.#perform(member, startOf(member))));
    return endRun ?? firstEnd(group.map((member) => this.#start(member)));
  }

  #noFurtherGuest(danger: string): EndRun {
    return this.#steps.stop(`no further guest was started: ${danger}`);
  }

  async #start(member: MemberPlan): Promise<EndRun | undefined> {
    if (this.isGivenUp(member) && !this.#journal.hasBegun(startOf(member))) return undefined;
    const turn = this.#perform(member, endOf(member));
    const isAlone = this.#members.length === 1;
    if (isAlone || !(await isStartSlow(turn, member, this.#journal, this.#context.parts.clock))) return turn;
    this.slowTurns.push(turn);
    return undefined;
  }

  /** A guest that fails in these steps is given back at once. */
  async #perform(member: MemberPlan, end: number): Promise<EndRun | undefined> {
    const endRun = await this.#steps.perform(member, end);
    const failed = this.isGivenUp(member) && findGivenUpStep(member, this.#journal);
    if (!failed || failed.n >= end) return endRun;
    const line = `${failed.says}: ${failed.note}`;
    if (this.failureLines.includes(line)) return endRun;
    this.failureLines.push(line);
    const { parts, request } = this.#context;
    const left = await this.#givingBack.giveBack(member);
    this.left.push(...left.filter((one) => !this.left.includes(one)));
    await parts.store.changeRequestState(request.id, ['running'], 'running', { left: this.left }, []);
    return endRun;
  }

  async #restoreAll(members: readonly MemberPlan[]): Promise<EndRun | undefined> {
    if (this.off) await this.#node.loadSilence(this.off.node);
    const isOver = new AbortController();
    const restoring = this.#restoreInTurn(members).finally(() => isOver.abort());
    await allEnded([restoring, this.#watch(members, isOver.signal)]);
    // A node that returns after the last start changes nothing.
    const isCutShort = members.some((member) => this.#journal.row(endOf(member) - 1)?.state !== 'done');
    return isCutShort ? (this.#halt ?? this.#ending) : undefined;
  }

  /** The plan has them by start order and size. Those that an earlier process has begun keep their places. */
  async #restoreInTurn(members: readonly MemberPlan[]): Promise<void> {
    const hasBegun = ({ first }: MemberPlan) => this.#journal.hasBegun(first);
    const ended = new Map(members.map((member) => [member, Promise.withResolvers<void>()]));
    const running = new Map<MemberPlan, Promise<unknown>>();
    const turns: Promise<void>[] = [];
    const begin = (member: MemberPlan) => {
      const restoring = this.#restore(member).finally(() => running.delete(member));
      running.set(member, Promise.allSettled([restoring]));
      const earlier = [...ended].filter(([other]) => startOrderOf(other) < startOrderOf(member));
      const turn = restoring.then(async () => {
        await Promise.all(earlier.map(([, { promise }]) => promise));
        await this.#startRestored(member);
      });
      turns.push(turn);
      void Promise.allSettled([turn]).then(() => ended.get(member)?.resolve());
    };
    for (const member of members.filter(hasBegun)) begin(member);
    const waiting = members.filter((member) => !running.has(member));
    while (waiting.length > 0 && !this.#halt && !this.#ending && !this.#context.signal.aborted) {
      const next = nextToRestore(waiting, [...running.keys()]);
      if (next) begin(waiting.splice(waiting.indexOf(next), 1)[0] ?? next);
      else await Promise.race(running.values());
    }
    for (const member of waiting) ended.get(member)?.resolve();
    await allEnded(turns);
    throwIfInterrupted(this.#context.signal);
  }

  /** A config is set aside only now, so that a node which returns earlier boots the guest with all its data. */
  async #restore(member: MemberPlan): Promise<void> {
    if (!this.#journal.hasBegun(takeOverOf(member)) && !this.isGivenUp(member)) {
      const isLater = this.#members.some((other) => isRestored(other) && this.#journal.row(restoreOf(other))?.endedAt);
      if (isLater) await this.#awaitLine(member);
      const danger = await this.#node.whyMayBeOn(this.off, this.#node.unattendedSeconds === undefined);
      if (danger) this.#ending ??= this.#noFurtherGuest(danger);
      if (this.#ending ?? this.#halt) return this.#followBegunSteps(member);
    }
    this.#noteEnd(member, await this.#perform(member, restoreOf(member) + 1));
  }

  /** The take-over needs both the API and SSH, so its connection is all that the guest's other steps need. */
  async #awaitLine(member: MemberPlan): Promise<void> {
    const take = this.#context.request.plan.steps[takeOverOf(member)];
    if (take) await awaitLine(take, this.#context, () => this.#halt !== undefined);
  }

  /** A step that an earlier process has left open must end before its guest can be given back. */
  async #followBegunSteps(member: MemberPlan): Promise<void> {
    const open = this.#journal.stepsOf(member).findLast(([n]) => this.#journal.row(n)?.state === 'intent');
    if (open) this.#noteEnd(member, await this.#perform(member, open[0] + 1));
  }

  async #startRestored(member: MemberPlan): Promise<void> {
    const start = startOf(member);
    if (!this.#journal.hasBegun(start)) {
      if (this.#journal.row(restoreOf(member))?.state !== 'done') return;
      // A guest that stays restored needs its records, whatever becomes of the run.
      const recorded = afterRecordsOf(member);
      let endRun = await this.#perform(member, recorded);
      if (!endRun && recorded < start && !this.#halt) {
        await this.#awaitLine(member);
        endRun = await this.#perform(member, start);
      }
      if (endRun) return this.#noteEnd(member, endRun);
      if (this.#halt) return this.#followBegunSteps(member);
      if (start === endOf(member) || this.isGivenUp(member)) return;
      await this.#checkBeforeStart(member);
      if (this.#halt) return;
    }
    this.#noteEnd(member, await this.#start(member));
  }

  /** What is unknown of one guest, or an absence of the bot, is no reason to throw away the restores of the others. */
  #noteEnd(member: MemberPlan, endRun: EndRun | undefined): void {
    const isUnknown = this.#journal.stepsOf(member).some(([n]) => this.#journal.row(n)?.state === 'in-doubt');
    if (isUnknown || this.#context.cutOff) this.#ending ??= endRun;
    else this.#halt ??= endRun;
  }

  /** The pings before the restore are old by now. No guest starts until its check has an answer. */
  async #checkBeforeStart(member: MemberPlan): Promise<void> {
    const { parts, request, signal } = this.#context;
    const [take, start] = [takeOverOf(member), startOf(member)].map((n) => request.plan.steps[n]);
    if (!take || !isNodeCall(take.call) || !start) throw new Error(`${member.plan.title} is no restore`);
    // The guest's own node runs, and has set the config aside itself.
    if (!this.off) return this.#awaitLine(member);
    for (let tries = 0; ; ) {
      const pings = this.#node.nodes.dryRun(take.call).then(() => undefined, failureOf);
      const [isSilent, refusal] = await Promise.all([this.#node.look(this.off.node, true), pings]);
      throwIfInterrupted(signal);
      const sign = this.#node.whyStopped ?? (refusal?.failure.kind === 'conflict' ? refusal.why : undefined);
      if (sign) this.#halt ??= this.#steps.stop(`${start.says}: not done, ${sign}`, 'check');
      if (this.#halt || (isSilent && !refusal)) return;
      const why = refusal?.why ?? 'the cluster does not answer';
      const isUnanswered = refusal === undefined || refusal.failure.kind === 'unavailable';
      if (!isUnanswered || (await this.#node.isMissing(take.call.node))) tries += 1;
      const note = `whether ${this.off.node} is still off cannot be checked: ${why}`;
      if (tries === TRIES_OF_LAST_CHECK) return this.#journal.refuse(startOf(member), start, note);
      await parts.side.changed(request.id, `waiting: ${note}`);
      await parts.clock.wait(WATCH_PAUSE_MS, signal);
    }
  }

  /** Restores take long. A node that returns meanwhile has newer data, so they are stopped, as they are by a cancel. */
  async #watch(members: readonly MemberPlan[], isOver: AbortSignal): Promise<void> {
    const { parts, request, signal } = this.#context;
    const node = this.off?.node;
    const ends = AbortSignal.any([signal, isOver]);
    const ended = new Promise<false>((resolve) => ends.addEventListener('abort', () => resolve(false)));
    while (!ends.aborted) {
      if (await parts.store.stopAsked(request.id)) this.#halt ??= this.#steps.stop(STOPPED_ON_REQUEST, 'person');
      const isWatched = node !== undefined && !this.#halt && !ends.aborted;
      const isSilent = isWatched && (await Promise.race([this.#node.look(node), ended]));
      if (ends.aborted) return;
      if (isWatched && isSilent && !this.#ending) await this.#node.saveSilence(node);
      const { whyStopped } = this.#node;
      if (whyStopped) this.#halt ??= this.#steps.stop(whyStopped, 'check');
      if (this.#halt) await allEnded(members.map((member) => this.#givingBack.stopRestore(member)));
      await parts.clock.wait(WATCH_PAUSE_MS, ends);
    }
  }
}

function failureOf(error: unknown): Failed {
  if (error instanceof Failed) return error;
  throw error;
}

/** Also where one of them throws, the journal must stay open until the last has ended. */
async function allEnded<T>(turns: readonly Promise<T>[]): Promise<readonly T[]> {
  await Promise.allSettled(turns);
  return Promise.all(turns);
}

const firstEnd = async (turns: readonly Promise<EndRun | undefined>[]) => (await allEnded(turns)).find(Boolean);
