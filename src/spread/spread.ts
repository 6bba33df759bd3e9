import type { Observation } from '../core/news.ts';
import type { ChangedKey } from '../core/nodes.ts';
import type { Bell, Membership } from '../core/spread.ts';
import { LostLead, type Store } from '../core/store.ts';
import { HungBots, type HungParts } from './hung-bots.ts';
import type { Inbox } from './inbox.ts';
import { type LeaderSide, leaderInbox } from './leader.ts';
import { type ToLeader, type ToOwner, toLeader, toOwner } from './letters.ts';
import { OwnedCluster, type OwnerParts } from './owned-cluster.ts';
import { shares } from './shares.ts';
import { Summaries } from './summaries.ts';

export interface SpreadParts extends OwnerParts, Pick<HungParts, 'notices'> {
  /** Of the store. */
  readonly url: string;
  /** Asked only while this bot leads. */
  readonly leader: LeaderSide;
}

/** How often it looks who lives and what waits, if no bell rings. Milliseconds. */
const LOOK = 1000;

/** This bot among those that share the clusters: it takes its share, gives up what is too much, and reads its letters. */
export class Spread {
  readonly summaries: Summaries;
  readonly #parts: SpreadParts;
  readonly #hung: HungBots;
  readonly #owned = new Map<string, OwnedCluster>();
  /** By cluster, the hung bot from which it could not be taken. */
  readonly #keptBy = new Map<string, number | undefined>();
  readonly #naps = new Map<Bell, AbortController>();
  #joined: Membership<Store> | undefined;
  #asLeader: Inbox<ToLeader> | undefined;
  /** In the config of any bot. */
  #configured: ReadonlySet<string> | undefined;
  #loops: Promise<unknown> = Promise.resolve();
  #stopped = false;

  constructor(parts: SpreadParts) {
    this.#parts = parts;
    this.#hung = new HungBots(parts);
    this.summaries = new Summaries(parts.clock);
  }

  /** Begins to work, if it has not yet. False while a bot leads that does everything alone. */
  async join(): Promise<boolean> {
    if (this.#joined) return true;
    const { store, url, clusters, onBroken } = this.#parts;
    this.#joined = await store.join({
      url,
      clusters: [...clusters.keys()],
      lost: (why) => onBroken(new Error(`this process no longer has its clusters: ${why}`)),
      rung: (bell) => this.#naps.get(bell)?.abort(),
    });
    if (!this.#joined) return false;
    const loops = [this.#loop('work', () => this.#work()), this.#loop('letters', () => this.#readLetters())];
    this.#loops = Promise.all(loops.map((loop) => loop.catch(onBroken)));
    return true;
  }

  /** From now on it reads the letters to the leader too. */
  async lead(): Promise<void> {
    const { leader, clusters } = this.#parts;
    const news: LeaderSide['news'] = async (cluster, told) => {
      await this.refresh(cluster);
      await leader.news(cluster, told);
    };
    const send = (cluster: string, letter: ToOwner) => this.#membership.send(...toOwner(cluster, letter));
    this.#asLeader = leaderInbox({ ...this.#parts, leader: { ...leader, news } }, send);
    for (const cluster of clusters.keys()) await send(cluster, { kind: 'new-leader' });
  }

  /** (leader) Reads what owners have published. */
  refresh(cluster?: string): Promise<void> {
    return this.summaries.refresh(this.#membership, cluster);
  }

  /** Some request may run now. */
  wake(): Promise<void> {
    return this.#membership.ring('work').catch(this.#parts.onBroken);
  }

  hear(observation: Observation): Promise<void> {
    return this.#membership.send(...toOwner(observation.cluster, { kind: 'webhook', observation }));
  }

  hostKey(cluster: string, changed: ChangedKey): Promise<void> {
    return this.#membership.send(...toLeader(cluster, { kind: 'host-key', changed }));
  }

  /** No bot has it in its config any more. */
  isGone(cluster: string): boolean {
    return !this.#parts.clusters.has(cluster) && this.#configured?.has(cluster) === false;
  }

  /** Of its own clusters, for `/metrics`. */
  counts() {
    return new Map([...this.#owned.values()].flatMap(({ poller }) => [...poller.counts()]));
  }

  memory(cluster: string) {
    return this.#owned.get(cluster)?.poller.memory(cluster);
  }

  /** Clusters that nobody has looked at for minutes; only the leader knows of them. */
  get stalled(): readonly string[] {
    return Object.entries(this.#parts.config.clusters)
      .filter(([cluster, { watch }]) => watch.enabled && this.summaries.isStalled(cluster))
      .map(([cluster]) => cluster);
  }

  /** For `/healthz`. */
  status(): readonly string[] {
    if (!this.#joined) return ['has no clusters while a bot without spread: true leads'];
    return [
      `clusters of this bot: ${[...this.#owned.keys()].sort().join(', ') || 'none'}`,
      ...(this.#hung.any
        ? ['another bot HANGS. Next: kill the one whose /healthz does not answer, and start it again']
        : []),
      ...this.stalled.map((cluster) => `cluster ${cluster} is NOT MONITORED. Next: restart the bot that has it`),
    ];
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    for (const nap of this.#naps.values()) nap.abort();
    await this.#loops;
    const released = [...this.#owned.values()].map((owned) =>
      owned.release().catch((error: unknown) => {
        // Another bot has it already.
        if (!(error instanceof LostLead)) throw error;
      }),
    );
    await Promise.all([...released, this.#asLeader?.stop()]);
  }

  get #membership(): Membership<Store> {
    if (!this.#joined) throw new Error('this bot has not joined the others yet');
    return this.#joined;
  }

  async #loop(bell: Bell, work: () => Promise<void>): Promise<void> {
    while (!this.#stopped) {
      const nap = new AbortController();
      this.#naps.set(bell, nap);
      await work();
      await this.#parts.clock.wait(LOOK, nap.signal);
    }
  }

  async #work(): Promise<void> {
    const { id } = this.#membership;
    const roster = await this.#membership.roster();
    // A session can end without a word reaching us.
    if (!roster.members.some((member) => member.id === id))
      throw new LostLead('PostgreSQL has ended the session of this process; it stops writing');
    for (const [cluster, { leaving }] of this.#owned)
      if (!leaving && roster.owners.get(cluster) !== id)
        throw new LostLead(`this process hung, and another has cluster ${cluster} now; it stops writing`);
    this.#configured = new Set(roster.members.flatMap(({ clusters }) => clusters));
    const hung = this.#hung.look(roster, id);
    if (this.#asLeader) await this.#hung.report(roster);
    const members = roster.members.filter((member) => !hung.has(member.id));
    const withRuns = await this.#membership.withRuns();
    for (const [cluster, member] of shares({ ...roster, members })) {
      if (this.#stopped) return;
      const owned = this.#owned.get(cluster);
      const owner = roster.members.find((one) => one.id === roster.owners.get(cluster));
      if (!owned && member === id && (!owner || hung.has(owner.id))) await this.#take(cluster, owner?.id);
      // Even shares are no reason to cut a run.
      if (owned && member !== id && !withRuns.includes(cluster)) this.#giveUp(cluster, owned);
    }
    for (const cluster of withRuns) await this.#owned.get(cluster)?.runner.wake();
  }

  async #take(cluster: string, hung?: number): Promise<void> {
    const ownership = await this.#membership.claim(cluster, hung);
    if (!ownership) {
      if (hung !== undefined && this.#keptBy.get(cluster) !== hung)
        this.#parts.log.warn({ cluster }, 'the cluster stays with a bot that hangs in the middle of a call or a write');
      this.#keptBy.set(cluster, hung);
      return;
    }
    const owned = new OwnedCluster(cluster, ownership, this.#parts);
    await owned.start();
    this.#owned.set(cluster, owned);
    this.#parts.log.info({ cluster }, 'this bot monitors and changes the cluster now');
  }

  /** Not waited for: its last look may be slow. */
  #giveUp(cluster: string, owned: OwnedCluster): void {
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
      const inbox = address.reader === 'leader' ? this.#asLeader : this.#owned.get(address.cluster)?.inbox;
      void inbox?.read(address);
    }
  }
}
