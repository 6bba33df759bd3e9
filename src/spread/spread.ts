import type { Observation } from '../core/alerts/news.ts';
import { toMs } from '../core/basics/time-units.ts';
import { hasElapsed } from '../core/clock.ts';
import type { ChangedHostKey } from '../core/node-program/nodes.ts';
import type { BotMembership, WakeUpBell } from '../core/store/spread.ts';
import { LostLead, type Store } from '../core/store/store.ts';
import type { ClusterHistory } from '../core/twins/history.ts';
import { clusterHistoryIn } from '../monitoring/last-seen.ts';
import { assignClusters } from './assign-clusters.ts';
import { HungBots, type HungBotsParts } from './hung-bots.ts';
import type { Inbox } from './inbox.ts';
import { type LeaderSide, leaderInbox } from './leader.ts';
import { addressToLeader, addressToOwner, type LetterToLeader, type LetterToOwner } from './letters.ts';
import { OwnedCluster, type OwnerParts } from './owned-cluster.ts';
import { ClusterSummaries } from './summaries.ts';

export interface SpreadParts extends OwnerParts, Pick<HungBotsParts, 'notices'> {
  readonly url: string;
  /** It is used only while this bot leads. */
  readonly leader: LeaderSide;
}

/** If no bell rings, the bot checks this often which bots live and what work waits. */
const POLL_MS = toMs(1);
const READ_HISTORIES_EVERY_MS = toMs(10);

/** This bot is one of several that share the clusters. It claims its share, hands over the excess, and reads its letters. */
export class Spread {
  readonly summaries: ClusterSummaries;
  /** Every owner reads these now and then, to find the twins of its guests. */
  readonly #forTwins: ClusterSummaries;
  #twinsReadAt = 0;
  readonly #parts: SpreadParts;
  readonly #hung: HungBots;
  readonly #owned = new Map<string, OwnedCluster>();
  /** For each cluster, this is the hung bot from which it could not be taken. */
  readonly #blockedBy = new Map<string, number | undefined>();
  readonly #pauses = new Map<WakeUpBell, AbortController>();
  #joined: BotMembership<Store> | undefined;
  #leaderInbox: Inbox<LetterToLeader> | undefined;
  /** These clusters are in the config of at least one bot. */
  #configuredClusters: ReadonlySet<string> | undefined;
  #loops: Promise<unknown> = Promise.resolve();
  #stopped = false;

  constructor(parts: SpreadParts) {
    this.#parts = parts;
    this.#hung = new HungBots(parts);
    this.#forTwins = new ClusterSummaries(parts.clock);
    this.summaries = new ClusterSummaries(parts.clock);
  }

  /** Joins the other bots, if this one has not yet. Returns false while a bot leads that does everything alone. */
  async join(): Promise<boolean> {
    if (this.#joined) return true;
    const { store, url, clusters, onBroken } = this.#parts;
    this.#joined = await store.join({
      url,
      clusters: [...clusters.keys()],
      onSessionLost: (why) => onBroken(new Error(`this process no longer has its clusters: ${why}`)),
      onBell: (bell) => this.#pauses.get(bell)?.abort(),
    });
    if (!this.#joined) return false;
    const loops = [
      this.#loop('work', () => this.#rebalanceAndWakeRuns()),
      this.#loop('letters', () => this.#readLetters()),
    ];
    this.#loops = Promise.all(loops.map((loop) => loop.catch(onBroken)));
    return true;
  }

  /** From now on this bot also reads the letters to the leader. */
  async lead(): Promise<void> {
    const { leader, clusters, store, clock, log, onBroken } = this.#parts;
    const news: LeaderSide['news'] = async (cluster, items) => {
      await this.refresh(cluster);
      await leader.news(cluster, items);
    };
    const send = (cluster: string, letter: LetterToOwner) => this.#membership.send(...addressToOwner(cluster, letter));
    this.#leaderInbox = leaderInbox({ store, clock, log, onBroken, leader: { ...leader, news } }, send);
    for (const cluster of clusters.keys()) await send(cluster, { kind: 'new-leader' });
  }

  /** The leader calls this to read what the owners have published. */
  refresh(cluster?: string): Promise<void> {
    return this.summaries.refresh(this.#membership, cluster);
  }

  /** Tells all bots that some request may run now. */
  wake(): Promise<void> {
    return this.#membership.ring('work').catch(this.#parts.onBroken);
  }

  hear(observation: Observation): Promise<void> {
    return this.#membership.send(...addressToOwner(observation.cluster, { kind: 'webhook', observation }));
  }

  hostKey(cluster: string, changed: ChangedHostKey): Promise<void> {
    return this.#membership.send(...addressToLeader(cluster, { kind: 'host-key', changed }));
  }

  /** Whether no bot has the cluster in its config any more. */
  isGone(cluster: string): boolean {
    return !this.#parts.clusters.has(cluster) && this.#configuredClusters?.has(cluster) === false;
  }

  /** Returns the counts of this bot's own clusters, for `/metrics`. */
  counts() {
    return new Map([...this.#owned.values()].flatMap(({ poller }) => [...poller.counts()]));
  }

  memory(cluster: string) {
    return this.#owned.get(cluster)?.poller.memory(cluster);
  }

  historyOf(cluster: string): ClusterHistory | undefined {
    return clusterHistoryIn(this.memory(cluster)) ?? this.#forTwins.historyOf(cluster);
  }

  /** The leader's exceptions must match its summaries. Other bots read none, and check a plan by their own monitoring. */
  exceptions(cluster: string) {
    const owned = this.#leaderInbox ? undefined : this.#owned.get(cluster);
    return (owned?.poller ?? this.summaries.seen).exceptions(cluster);
  }

  /** Returns the clusters that nobody has checked for minutes. Only the leader knows of them. */
  get stalled(): readonly string[] {
    return Object.entries(this.#parts.config.clusters)
      .filter(([cluster, { watch }]) => watch.enabled && this.summaries.isStalled(cluster))
      .map(([cluster]) => cluster);
  }

  /** Returns lines for `/healthz`. */
  status(): readonly string[] {
    if (!this.#joined) return ['has no clusters while a bot without spread: true leads'];
    const lines = [`clusters of this bot: ${[...this.#owned.keys()].sort().join(', ') || 'none'}`];
    if (this.#hung.isAnyHung) {
      lines.push('another bot HANGS. Next: kill the one whose /healthz does not answer, and start it again');
    }
    for (const cluster of this.stalled) {
      lines.push(`cluster ${cluster} is NOT MONITORED. Next: restart the bot that has it`);
    }
    return lines;
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    for (const pause of this.#pauses.values()) pause.abort();
    await this.#loops;
    const released = [...this.#owned.values()].map((owned) =>
      owned.release().catch((error: unknown) => {
        // Another bot has it already.
        if (!(error instanceof LostLead)) throw error;
      }),
    );
    await Promise.all([...released, this.#leaderInbox?.stop()]);
  }

  /** Unlike `stop`, it ends the runs without waiting for the store first. */
  halt(): void {
    void Promise.allSettled([this.stop(), ...[...this.#owned.values()].map(({ runner }) => runner.stop())]);
  }

  get #membership(): BotMembership<Store> {
    if (!this.#joined) throw new Error('this bot has not joined the others yet');
    return this.#joined;
  }

  async #loop(bell: WakeUpBell, work: () => Promise<void>): Promise<void> {
    while (!this.#stopped) {
      const pause = new AbortController();
      this.#pauses.set(bell, pause);
      await work();
      await this.#parts.clock.wait(POLL_MS, pause.signal);
    }
  }

  async #rebalanceAndWakeRuns(): Promise<void> {
    const { id } = this.#membership;
    const roster = await this.#membership.roster();
    // A session can end without a word reaching us.
    if (!roster.members.some((member) => member.id === id))
      throw new LostLead('PostgreSQL has ended the session of this process; it stops writing');
    for (const [cluster, { leaving }] of this.#owned) {
      if (!leaving && roster.owners.get(cluster) !== id) {
        throw new LostLead(`this process hung, and another has cluster ${cluster} now; it stops writing`);
      }
    }
    this.#configuredClusters = new Set(roster.members.flatMap(({ clusters }) => clusters));
    const hung = this.#hung.findHung(roster, id);
    if (this.#leaderInbox) await this.#hung.report(roster);
    const workingMembers = roster.members.filter((member) => !hung.has(member.id));
    const clustersWithRuns = await this.#membership.withRuns(this.#parts.clock.now());
    for (const [cluster, assignedId] of assignClusters({ ...roster, members: workingMembers })) {
      if (this.#stopped) return;
      const owned = this.#owned.get(cluster);
      const owner = roster.members.find((member) => member.id === roster.owners.get(cluster));
      const isAvailable = !owner || hung.has(owner.id);
      if (!owned && assignedId === id && isAvailable) await this.#claim(cluster, owner?.id);
      // Even shares are no reason to interrupt a run.
      if (owned && assignedId !== id && !clustersWithRuns.includes(cluster)) this.#handOver(cluster, owned);
    }
    for (const cluster of clustersWithRuns) await this.#owned.get(cluster)?.runner.wake();
    await this.#readHistories();
  }

  async #readHistories(): Promise<void> {
    const { clock, clusters } = this.#parts;
    if (clusters.size < 2 || this.#owned.size === clusters.size) return;
    if (!hasElapsed(READ_HISTORIES_EVERY_MS, this.#twinsReadAt, clock.now())) return;
    this.#twinsReadAt = clock.now();
    await this.#forTwins.refresh(this.#membership);
  }

  async #claim(cluster: string, hungOwnerId?: number): Promise<void> {
    const ownership = await this.#membership.claim(cluster, hungOwnerId);
    if (!ownership) {
      if (hungOwnerId !== undefined && this.#blockedBy.get(cluster) !== hungOwnerId) {
        this.#parts.log.warn({ cluster }, 'the cluster stays with a bot that hangs in the middle of a call or a write');
      }
      this.#blockedBy.set(cluster, hungOwnerId);
      return;
    }
    const owned = new OwnedCluster(cluster, ownership, this.#parts);
    await owned.start(this.#hung.isAnyHung);
    this.#owned.set(cluster, owned);
    this.#parts.log.info({ cluster }, 'this bot monitors and changes the cluster now');
  }

  /** Nobody waits for the release, since the cluster's last check may be slow. */
  #handOver(cluster: string, owned: OwnedCluster): void {
    if (owned.leaving) return;
    owned.release().then(() => {
      this.#owned.delete(cluster);
      this.#parts.log.info({ cluster }, 'the cluster is handed over to another bot');
    }, this.#parts.onBroken);
  }

  async #readLetters(): Promise<void> {
    const { store, clusters } = this.#parts;
    for (const address of await store.letters.addresses()) {
      // News of a cluster that is new in the config wait for a leader that knows where to post them.
      if (!clusters.has(address.cluster)) continue;
      const inbox = address.reader === 'leader' ? this.#leaderInbox : this.#owned.get(address.cluster)?.inbox;
      void inbox?.read(address);
    }
  }
}
