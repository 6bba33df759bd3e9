import type { BasicParts } from '../config/basic-parts.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import { onlyEndsAccess } from '../core/changes/checked-plan.ts';
import type { ShownCard } from '../core/chat/chat.ts';
import type { ClusterConnection } from '../core/cluster/cluster.ts';
import { unlessFailed } from '../core/failure.ts';
import { hasMissedSetTime, isApprovedForSetTime } from '../core/plans/due.ts';
import { isNodeMaintenance } from '../core/plans/locks.ts';
import { isNodeCall } from '../core/plans/plan.ts';
import { NOT_STARTED_STATES, type RequestRecord, RUNNING_STATES } from '../core/plans/request.ts';
import { saveStoreDoubt } from '../core/store/store-doubt.ts';
import { countOf } from '../core/text/format.ts';
import { KeyedQueue } from '../core/waiting/keyed-queue.ts';
import { within } from '../core/waiting/within.ts';
import type { AuditAnchors } from '../health/audit-anchors.ts';
import type { Incidents } from '../incidents/incidents.ts';
import { postMonitoringGap } from '../incidents/monitoring-gap-notice.ts';
import { isKeyOfRequest } from '../messages/keys.ts';
import { placeKey } from '../messages/places.ts';
import type { DowntimeTracker, GapInMonitoring } from '../runs/bot-downtime.ts';
import type { ChangeHold, OlderStore } from '../runs/change-hold.ts';
import { knownChanges } from '../runs/queue.ts';
import { readUnchecked, saveUnchecked, type Unchecked } from '../runs/unchecked.ts';
import { closeAsUnknown } from './close-request.ts';
import { closeForgottenCard, type ForgottenCardParts } from './forgotten-card.ts';
import { type ForgottenRemovalsParts, repeatForgottenRemovals } from './forgotten-removals.ts';
import { showOlderStoreAlert } from './older-store-alert.ts';
import {
  judgeOpenRequest,
  judgeRequestWithSetTime,
  type RequestEvidence,
  type RequestVerdict,
} from './request-verdict.ts';
import {
  askChat,
  type CardEvidence,
  channelsWithDecisions,
  compareCard,
  readPostedCards,
  subjectOf,
} from './shown-cards.ts';
import { readOwnTasks, withoutJournaledTasks } from './unknown-tasks.ts';

export interface StartCheckParts
  extends ForgottenCardParts,
    ForgottenRemovalsParts,
    Pick<BasicParts, 'log' | 'onBroken'> {
  readonly people: ForgottenRemovalsParts['people'];
  readonly clusters: ReadonlyMap<string, ClusterConnection>;
  readonly downtime: DowntimeTracker;
  readonly anchors: AuditAnchors;
  readonly changeHold: ChangeHold;
  readonly incidents: Incidents;
}

/** The start waits so long for answers. Later ones count all the same. */
const FIRST_ANSWERS_MS = toMs(3);
/** A request that has missed its set time still waits so long for answers, which tell whether it has run. */
const LATE_ANSWERS_MS = toMs(MINUTE);
/** A run waits so long for the tasks of its cluster. */
const TASKS_AWAITED_MS = toMs(15 * MINUTE);

/**
 * After a failover, a rollback or a restore, the store looks exactly as it does after a crash. So every start compares it
 * with the tasks in Proxmox and the cards in the chat, before anything that was open goes on.
 */
export class StartCheck {
  readonly #parts: StartCheckParts;
  #unchecked: Unchecked = {
    from: 0,
    until: 0,
    isLong: false,
    isProvenOlder: false,
    clusters: [],
    channels: [],
    requests: [],
  };
  #gap: GapInMonitoring | undefined;
  #openAtStart: readonly string[] = [];
  #alerted: OlderStore | undefined;
  /** By request. The value is undefined if the store knows of no card of it. */
  readonly #postedCards = new Map<string, CardEvidence | undefined>();
  /** The cards that were posted after the last message that the store knows, by the id of their request. */
  readonly #laterCards = new Map<string, readonly ShownCard[]>();
  readonly #unreadableChannels = new Set<string>();
  readonly #questions = new Map<string, Promise<void>>();
  readonly #writes = new KeyedQueue();
  #isStopped = false;

  constructor(parts: StartCheckParts) {
    this.#parts = parts;
  }

  /** Call it once this process leads, before it writes anything else. */
  async begin(): Promise<void> {
    const { anchors, changeHold, clock, downtime, store } = this.#parts;
    this.#gap = await downtime.gapBeforeStart();
    this.#unchecked = await this.#listUnchecked();
    this.#openAtStart = this.#unchecked.requests;
    const isBehindAnchor = await anchors.isAheadOfStore();
    await saveUnchecked(store, this.#unchecked);
    await downtime.writeSignOfLife();
    await store.beginSealing(clock.now());
    await changeHold.load();
    if (this.#gap) await this.#recordDoubt();
    if (isBehindAnchor)
      await this.#write(() => this.#prove('The audit’s anchor file has records that the store lacks.'));
    this.#askWhatIsOpen();
    if (this.#questions.size > 0) await within(FIRST_ANSWERS_MS, Promise.all(this.#questions.values()));
  }

  /** Brings cards and alerts up to date, as far as they can be believed. Call it once the chats were connected. */
  async resume(): Promise<void> {
    const { config, incidents, messages, outbox } = this.#parts;
    await this.#judgeRequests();
    await messages.redraw();
    await this.#resumeOutbox();
    const { channels, clusters, isProvenOlder } = this.#unchecked;
    const isStoreUnchecked = this.#unreadableChannels.size + channels.length + clusters.length > 0;
    // An older store does not know when monitoring ended, and has an alert of its own.
    if (this.#gap && !isProvenOlder) await postMonitoringGap({ ...this.#gap, isStoreUnchecked }, config, outbox);
    await incidents.resume();
    await this.#showAlert();
  }

  /** Uses the answers that have come since, and asks again where none has. */
  async tick(): Promise<void> {
    const judged = await this.#judgeRequests();
    for (const id of judged) await this.#parts.messages.changed(id);
    if (judged.length > 0) await this.#resumeOutbox();
    await this.#showAlert();
    this.#askWhatIsOpen();
  }

  /** It does not wait for answers, since the next start asks again. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#writes.settled();
  }

  async #listUnchecked(): Promise<Unchecked> {
    const { chats, clock, clusters, downtime, store } = this.#parts;
    const until = clock.now();
    const aliveAt = await downtime.lastSignOfLife();
    const [lastRecord] = await store.auditFrom((await store.auditHead()).seq - 1, 1);
    // A new store has nothing that could be out of date.
    if (aliveAt === undefined) return { ...this.#unchecked, from: until, until };

    const from = Math.min(until, Math.max(aliveAt, lastRecord?.at ?? 0));
    const previous = await readUnchecked(store);
    const unfinished = previous?.requests.length ? previous : undefined;
    // What has proven the store older once must not do so again.
    const unasked = previous?.isProvenOlder ? undefined : previous;
    const lastPosted = await Promise.all(chats.map(({ platform }) => store.lastPosted(platform)));
    const channels = (await channelsWithDecisions(this.#parts)).map((place) => {
      const after = { at: from, message: lastPosted.find((posted) => posted?.platform === place.platform)?.message };
      return previous?.channels.find((one) => placeKey(one) === placeKey(place)) ?? { ...place, after };
    });
    const window = { from, notBefore: Math.min(from, previous?.until ?? 0) };
    const open = await store.requests({ states: [...NOT_STARTED_STATES, ...RUNNING_STATES] });
    return {
      from: unfinished?.from ?? from,
      until,
      isLong: this.#gap !== undefined || unfinished?.isLong === true,
      hasCrashed: (await downtime.hasCrashed()) || unfinished?.hasCrashed === true,
      isProvenOlder: unfinished?.isProvenOlder === true,
      clusters: [...clusters.keys()].map(
        (name) => unasked?.clusters.find((one) => one.name === name) ?? { name, ...window },
      ),
      channels,
      requests: open.map(({ id }) => id),
    };
  }

  #askWhatIsOpen(): void {
    const { channels, clusters, requests } = this.#unchecked;
    for (const cluster of clusters) this.#ask(`cluster/${cluster.name}`, () => this.#compareTasks(cluster));
    for (const channel of channels) this.#ask(placeKey(channel), () => this.#compareChannel(channel));
    for (const id of requests)
      if (!this.#postedCards.has(id) || this.#postedCards.get(id) === 'no-answer')
        this.#ask(id, () => this.#compareCards(id));
  }

  /** Each question runs by itself, so that a cluster that hangs holds up no other. */
  #ask(key: string, compare: () => Promise<void>): void {
    if (this.#isStopped || this.#questions.has(key)) return;
    const question = compare().catch((error: unknown) => {
      // A stop closes the connections and the store under the question.
      if (!this.#isStopped) this.#parts.onBroken(error);
    });
    this.#questions.set(
      key,
      question.finally(() => this.#questions.delete(key)),
    );
  }

  #write(change: () => Promise<void>): Promise<void> {
    return this.#writes.run('unchecked', async () => {
      if (this.#isStopped) return;
      await change();
      await saveUnchecked(this.#parts.store, this.#unchecked);
    });
  }

  async #compareTasks(cluster: Unchecked['clusters'][number]): Promise<void> {
    const { clusters, log, store } = this.#parts;
    const connection = clusters.get(cluster.name);
    const tasks = connection && (await unlessFailed(() => readOwnTasks(connection, cluster)));
    if (!tasks) return;
    await this.#write(async () => {
      const upids = (await withoutJournaledTasks(tasks, store)).map(({ upid }) => upid);
      if (upids.length > 0) {
        log.warn({ cluster: cluster.name, upids }, 'the journal lacks tasks of the bot’s token');
        const proof = `Proxmox has ${countOf(upids.length, 'task')} of the bot’s token that the store lacks. A second bot or a script with that token would look the same.`;
        await this.#prove(proof, cluster.from);
      }
      this.#unchecked.clusters = this.#unchecked.clusters.filter((other) => other !== cluster);
    });
  }

  async #compareChannel(place: Unchecked['channels'][number]): Promise<void> {
    const { chats, clock, clusters, log, store } = this.#parts;
    const cards = await askChat(chats, place, (history) => history.cardsAfter(place, place.after));
    if (cards === 'no-answer') return;
    if (cards === 'unreadable') {
      this.#unreadableChannels.add(placeKey(place));
      log.warn({ channel: placeKey(place) }, 'a channel cannot be read, so the store was not compared with it');
    }
    await this.#write(async () => {
      if (cards === 'unreadable' && this.#unchecked.hasCrashed) await this.#recordDoubt();
      for (const card of cards === 'unreadable' ? [] : cards) {
        const { id, cluster } = subjectOf(card) ?? {};
        if (id === undefined || (cluster !== undefined && !clusters.has(cluster))) continue;
        this.#laterCards.set(id, [...(this.#laterCards.get(id) ?? []), card]);
        // The end of a request with a set time is a new message, which counts even if its card was never edited.
        const request = await store.request(id);
        if (request && isApprovedForSetTime(request) && (await compareCard(card, id, store)) !== 'agrees')
          await this.#proveByCard(id);
        if ((await store.auditOf(id)).length === 0) {
          await this.#prove(`The chat has a card of the bot (${id}) that the store lacks.`, place.after.at);
          const body = { why: 'only its card in the chat is left of it', channel: placeKey(place) };
          await store.audit([{ at: clock.now(), id, kind: 'forgotten', who: 'bot', body }]);
        }
        if (!request || this.#unchecked.isProvenOlder) await closeForgottenCard(card, id, this.#parts);
      }
      await this.#repeatRemovals();
      this.#unchecked.channels = this.#unchecked.channels.filter((other) => other !== place);
    });
  }

  async #compareCards(id: string): Promise<void> {
    const request = await this.#parts.store.request(id);
    const shown: ShownCard[] = [];
    const card = request && (await readPostedCards(request, this.#parts, (one) => shown.push(one)));
    if (isAhead(card))
      await this.#write(async () => {
        await this.#proveByCard(id);
        await this.#repeatRemovals(shown);
      });
    this.#postedCards.set(id, card);
  }

  #repeatRemovals(edited: readonly ShownCard[] = []): Promise<void> {
    return repeatForgottenRemovals([...edited, ...[...this.#laterCards.values()].flat()], this.#parts);
  }

  #proveByCard(id: string): Promise<void> {
    return this.#prove(`The card of request ${id} shows more than the store knows.`);
  }

  async #prove(proof: string, from = this.#unchecked.from): Promise<void> {
    const { changeHold, clusters, log, store } = this.#parts;
    const unchecked = this.#unchecked;
    if (unchecked.isProvenOlder) return;
    log.error({ proof }, 'the store is an older copy; changes wait for an admin');
    await changeHold.begin({ from, until: unchecked.until, proof, held: [...clusters.keys()] });
    unchecked.isProvenOlder = true;
    await this.#recordDoubt(from);
    // What the store still has to post may have been posted, so the outbox looks for it first.
    for (const { key, posted } of await store.undelivered()) if (!posted) await store.markSending(key);
    // The proof may come after requests were believed.
    const notBegun = await store.requests({ states: NOT_STARTED_STATES });
    unchecked.requests = this.#openAtStart.filter(
      (id) => unchecked.requests.includes(id) || notBegun.some((one) => one.id === id),
    );
  }

  async #recordDoubt(from = this.#unchecked.from): Promise<void> {
    const { until, isProvenOlder } = this.#unchecked;
    await saveStoreDoubt(this.#parts.store, { from, until, isProven: isProvenOlder });
  }

  /** Resolves the ids of the requests that go on from now, or were closed. */
  async #judgeRequests(): Promise<readonly string[]> {
    if (this.#unchecked.requests.length === 0) return [];
    const judged: string[] = [];
    await this.#write(async () => {
      const open: { request: RequestRecord; card: CardEvidence }[] = [];
      for (const id of this.#unchecked.requests) {
        const request = await this.#parts.store.request(id);
        if (!request || request.endedAt !== undefined) judged.push(id);
        else if (this.#postedCards.has(id))
          open.push({ request, card: this.#postedCards.get(id) ?? (await this.#findLaterCard(request)) });
      }
      for (const { request, card } of open) {
        const verdict = this.#judge(request, card);
        if (verdict === 'waits') continue;
        if (verdict !== 'goes-on') await closeAsUnknown(request, card, verdict.closedBecause, this.#parts);
        for (const shown of this.#laterCards.get(request.id) ?? [])
          await closeForgottenCard(shown, request.id, this.#parts);
        judged.push(request.id);
      }
      this.#unchecked.requests = this.#unchecked.requests.filter((id) => !judged.includes(id));
    });
    return judged;
  }

  #judge(request: RequestRecord, card: CardEvidence): RequestVerdict {
    const evidence = this.#evidence(request, card);
    if (!isApprovedForSetTime(request)) return judgeOpenRequest(evidence);
    const { channels, hasCrashed = false, until } = this.#unchecked;
    const channel = placeKey(request.place);
    const wasFound = this.#postedCards.get(request.id) !== undefined || this.#laterCards.has(request.id);
    const isChannelAway = channels.some((one) => placeKey(one) === channel);
    let chat = card;
    if (card === 'agrees' && isChannelAway) chat = 'no-answer';
    else if (card === 'agrees' && (!wasFound || this.#unreadableChannels.has(channel))) chat = 'unreadable';
    const now = this.#parts.clock.now();
    // While its own channel is away nobody could be notified, and its card will show whether it has run.
    const isOutOfTime = !isChannelAway && hasMissedSetTime(request.plan, now) && now - until > LATE_ANSWERS_MS;
    return judgeRequestWithSetTime({ ...evidence, card: chat }, { hasCrashed, isOutOfTime });
  }

  /** A copy of the store may have been made between a request and the posting of its card. */
  async #findLaterCard({ id, place }: RequestRecord): Promise<CardEvidence> {
    const shown = this.#laterCards.get(id)?.at(-1);
    if (!shown)
      return this.#unchecked.channels.some((one) => placeKey(one) === placeKey(place)) ? 'no-answer' : 'agrees';
    const card = await compareCard(shown, id, this.#parts.store);
    if (isAhead(card)) await this.#proveByCard(id);
    return card;
  }

  #evidence(request: RequestRecord, card: CardEvidence): RequestEvidence {
    const { clusters, hasCrashed = false, isLong, isProvenOlder, until } = this.#unchecked;
    let tasks: RequestEvidence['tasks'] = 'read';
    // The end of access leaves no task, and must work while the cluster does not answer.
    const endsAccess = onlyEndsAccess(knownChanges(request));
    if (!endsAccess && clusters.some(({ name }) => name === request.cluster))
      tasks = this.#parts.clock.now() - until > TASKS_AWAITED_MS ? 'given-up' : 'awaited';
    const wouldRun = request.state !== 'waiting';
    // An update must outlast the reboot of the bot's own node.
    const worksOverSsh = request.plan.steps.some(({ call }) => isNodeCall(call)) && !isNodeMaintenance(request.plan);
    const needsCard = wouldRun ? isLong && worksOverSsh && !endsAccess : isLong || hasCrashed;
    return { isProvenOlder, isGapLong: isLong, wouldRun, needsCard, card, tasks };
  }

  #resumeOutbox(): Promise<void> {
    return this.#parts.outbox.resume((key) => this.#unchecked.requests.some((id) => isKeyOfRequest(key, id)));
  }

  async #showAlert(): Promise<void> {
    const { older } = this.#parts.changeHold;
    if (!older || older === this.#alerted) return;
    await showOlderStoreAlert(older, this.#parts.clock.now(), this.#parts);
    this.#alerted = older;
  }
}

const isAhead = (card: CardEvidence | undefined): boolean => card === 'ended' || card === 'further' || card === 'voted';
