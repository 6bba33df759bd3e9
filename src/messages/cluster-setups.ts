import { botMachine } from '../config/bot-home.ts';
import type { Config } from '../config/schema.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import type { Card } from '../core/chat/card.ts';
import { withProxmoxUrls } from '../core/chat/proxmox-links.ts';
import type { Clock } from '../core/clock.ts';
import type { ClusterConnection, ClusterReader } from '../core/cluster/cluster.ts';
import type { ByHandFacts, ByHandGuest } from '../core/commands/by-hand.ts';
import { type CardWithOffers, type Command, commandAsUsed } from '../core/commands/command.ts';
import { Failed } from '../core/failure.ts';
import type { Log } from '../core/log.ts';
import type { NodeReader } from '../core/node-program/nodes.ts';
import { findNodeOfBot } from '../core/site/hosts-bot.ts';
import { initStepsFor, type SetupObstacle } from '../core/site/init-steps.ts';
import { readAbsentTopics } from '../core/site/site-needs.ts';
import { within } from '../core/waiting/within.ts';
import { withClusterInCommands, withClusterInTitle } from './cluster-on-card.ts';
import { type BlockedUse, type CommandUse, commandsOnCard, fitCardToSetup } from './fit-card.ts';
import {
  type ClusterSetup,
  factsToRead,
  findRightOnRequest,
  findSetupObstacle,
  hasRightOnRequest,
} from './setup-obstacles.ts';

export interface ClusterSetupsParts {
  readonly config: Pick<Config, 'clusters' | 'readonly'>;
  readonly clusters: ReadonlyMap<string, Pick<ClusterConnection, 'reader' | 'addressOf'>>;
  /** The bot has the node account in these clusters. */
  readonly ssh: ReadonlyMap<string, { readonly reader: Pick<NodeReader, 'hello'> }>;
  readonly commands: ReadonlyMap<string, Command>;
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
  readonly longestWaitMs?: number;
  /** Gives a guest as monitoring last saw it. */
  readonly seenGuest?: (cluster: string, vmid: number) => Omit<ByHandGuest, 'vmid'> | undefined;
  /** Gives the backup jobs as monitoring last saw them. Proxmox is asked only where it has not read them. */
  readonly seenBackupJobs?: (cluster: string) => ByHandFacts['backupJobs'];
  readonly readSetAside?: (cluster: string) => Promise<ByHandFacts['setAside']>;
}

/** Rights, jobs and HA groups seldom change, and an open alert is drawn every few seconds. */
const READ_AGAIN_AFTER_MS = toMs(5 * MINUTE);
const RETRY_AFTER_MS = toMs(30);
/** No card waits longer for Proxmox, in real time. That of an alert is corrected once the answer is there. */
const LONGEST_WAIT_MS = toMs(1);

type ClusterFacts = Omit<ByHandFacts, 'guest'> & Omit<ClusterSetup, 'watchesOnly' | 'hasSsh' | 'house'>;

const QUESTIONS = {
  rights: (reader) => reader.permissions(),
  nodeCount: async (reader) => (await reader.nodes()).length,
  hasCeph: async (reader) => (await reader.ceph()) !== undefined,
  absentTopics: readAbsentTopics,
  nodeOfBot: (reader) => findNodeOfBot(reader, botMachine()),
  async programs({ name }, { config, ssh }) {
    const nodes = Object.keys(config.clusters[name]?.shell?.nodes ?? {});
    const access = ssh.get(name);
    return access && nodes.length > 0 ? Promise.all(nodes.map((node) => access.reader.hello(node))) : undefined;
  },
  replicationJobs: (reader) => reader.replicationJobs(),
  backupJobs: (reader) => reader.backupJobs(),
  haSetup: (reader) => reader.haSetup(),
} satisfies {
  [Fact in keyof ClusterFacts]: (reader: ClusterReader, parts: ClusterSetupsParts) => Promise<ClusterFacts[Fact]>;
};

const FOR_LINES = ['replicationJobs', 'backupJobs', 'haSetup', 'nodeCount'] as const;

/**
 * Knows what the bot can do at each cluster: watch only, changes, or SSH too. Every card about a cluster passes through
 * {@link fit}. Proxmox is asked only when a card or a command depends on its answer.
 */
export class ClusterSetups {
  readonly #parts: ClusterSetupsParts;
  readonly #facts = new Map<string, ClusterFacts>();
  /** The key is the cluster and the name of the fact. */
  readonly #readings = new Map<string, { dueAt: number; readonly waited: Promise<unknown> }>();

  constructor(parts: ClusterSetupsParts) {
    this.#parts = parts;
  }

  /** Rewrites a card for what the bot can do at that cluster. It never fails: an alert must not be lost over its buttons. */
  async fit<C extends CardWithOffers>(cluster: string, card: C): Promise<C> {
    try {
      return this.withLinks(cluster, this.#withClusterInCommands(cluster, await this.#fit(cluster, card)));
    } catch (error) {
      this.#parts.log.error({ cluster, error: String(error) }, 'a card is shown as for a bot that can do everything');
      return card;
    }
  }

  /** Gives the card's links into Proxmox their addresses. */
  withLinks<C extends Card>(cluster: string, card: C): C {
    const { clusters, config } = this.#parts;
    return withProxmoxUrls(
      card,
      (node) => config.clusters[cluster]?.webUrl ?? clusters.get(cluster)?.addressOf?.(node),
    );
  }

  /** Where there are several clusters, the card of a command names its own, and so do the commands that it suggests. */
  nameCluster<C extends Card>(cluster: string, card: C, root: string): C {
    if (this.#parts.clusters.size < 2) return card;
    return withClusterInTitle(this.#withClusterInCommands(cluster, card, root), cluster);
  }

  #withClusterInCommands<C extends Card>(cluster: string, card: C, root?: string): C {
    const { clusters, commands } = this.#parts;
    return clusters.size > 1 ? withClusterInCommands(card, cluster, commands, root) : card;
  }

  async #fit<C extends CardWithOffers>(cluster: string, card: C): Promise<C> {
    const { commands } = this.#parts;
    const needy = commandsOnCard(card, commands).filter(
      (command) => initStepsFor(command).length > 0 || hasRightOnRequest(command),
    );
    if (needy.length === 0) return card;
    const obstacles = await Promise.all(needy.map((command) => this.obstacle(cluster, command)));
    if (obstacles.every((obstacle) => obstacle === undefined)) return card;
    await this.#readForLines(cluster);
    const findBlock = (use: CommandUse) => this.#findBlock(cluster, use, this.#guestOf(cluster, use));
    return fitCardToSetup(card, commands, findBlock);
  }

  /** `asksNodes` is for `help` and `doctor`. Where changes are allowed, a read that lacks a right keeps its buttons. */
  async obstacle(cluster: string, command: Command, { asksNodes = false } = {}): Promise<SetupObstacle | undefined> {
    await Promise.all(factsToRead(command, this.#setup(cluster), asksNodes).map((fact) => this.#read(cluster, fact)));
    const setup = this.#setup(cluster);
    return findSetupObstacle(command, setup) ?? (asksNodes ? findRightOnRequest(command, setup) : undefined);
  }

  /** Like {@link obstacle}, but it asks again before it says no: an admin may have granted the right a moment ago. */
  async currentObstacle(cluster: string, command: Command): Promise<SetupObstacle | undefined> {
    const setup = this.#setup(cluster);
    if (findSetupObstacle(command, setup))
      for (const fact of factsToRead(command, setup, false)) this.#readings.delete(`${cluster}/${fact}`);
    return this.obstacle(cluster, command);
  }

  /** Whether the command is about something that the cluster does not have. It may answer all the same. */
  async lacksTopic(cluster: string, command: Command): Promise<boolean> {
    await this.#read(cluster, 'nodeCount');
    if ((this.#facts.get(cluster)?.nodeCount ?? Number.POSITIVE_INFINITY) > 2) return false;
    await this.#read(cluster, 'absentTopics');
    return this.#facts.get(cluster)?.absentTopics?.some((topic) => `${command.name} `.startsWith(`${topic} `)) ?? false;
  }

  /** It may read the settings of every guest, so it is asked once and nothing waits: a later call has the answer. */
  nodeOfBot(cluster: string): string | undefined {
    if (!Object.hasOwn(this.#facts.get(cluster) ?? {}, 'nodeOfBot')) void this.#read(cluster, 'nodeOfBot');
    return this.#facts.get(cluster)?.nodeOfBot;
  }

  /** Says how to do by hand what was typed. The caller finds the guest, among those that the person may see. */
  async byHand(cluster: string, use: CommandUse, guest: ByHandGuest | undefined): Promise<BlockedUse['byHand']> {
    if (use.command.byHand) await this.#readForLines(cluster);
    return this.#findBlock(cluster, use, guest)?.byHand;
  }

  #setup(cluster: string): ClusterSetup {
    const { config, ssh } = this.#parts;
    return {
      watchesOnly: config.readonly || config.clusters[cluster]?.readonly === true,
      hasSsh: ssh.has(cluster),
      house: config.clusters[cluster]?.house,
      ...this.#facts.get(cluster),
    };
  }

  #findBlock(
    cluster: string,
    { command, options }: CommandUse,
    guest: ByHandGuest | undefined,
  ): BlockedUse | undefined {
    const named = options['cluster'] ?? '';
    const setup = this.#setup(this.#parts.clusters.has(named) ? named : cluster);
    const obstacle = findSetupObstacle(commandAsUsed(command, options), setup);
    if (!obstacle || obstacle.isOfCluster) return obstacle && { obstacle, byHand: undefined };
    // Only what an option accepts can get into a line. The rest counts as not given.
    const values = Object.entries(command.options).map(([name, { schema }]) => [
      name,
      options[name] ? schema.safeParse(options[name]).data : undefined,
    ]);
    const facts = this.#facts.get(cluster);
    const backupJobs = this.#parts.seenBackupJobs?.(cluster) ?? facts?.backupJobs;
    return { obstacle, byHand: command.byHand?.(Object.fromEntries(values), { ...facts, backupJobs, guest }) };
  }

  #guestOf(cluster: string, { options }: CommandUse): ByHandGuest | undefined {
    const [, digits] = /^(\d+)(?:-\d+)?$/.exec(options['vmid'] ?? options['job'] ?? '') ?? [];
    if (digits === undefined) return undefined;
    const vmid = Number(digits);
    return { ...this.#parts.seenGuest?.(cluster, vmid), vmid };
  }

  async #readForLines(cluster: string): Promise<void> {
    const unseen = FOR_LINES.filter((fact) => fact !== 'backupJobs' || !this.#parts.seenBackupJobs?.(cluster));
    await Promise.all(unseen.map((fact) => this.#read(cluster, fact)));
    // These records are in the store, and so are always read anew.
    const setAside = await this.#parts.readSetAside?.(cluster);
    this.#facts.set(cluster, { ...this.#facts.get(cluster), setAside });
  }

  /** Reads a fact again if that is due. While Proxmox does not answer, the last answer stays. */
  #read(cluster: string, fact: keyof typeof QUESTIONS): Promise<unknown> {
    const { clock, clusters, log, longestWaitMs = LONGEST_WAIT_MS } = this.#parts;
    const key = `${cluster}/${fact}`;
    const last = this.#readings.get(key);
    if (last && clock.now() < last.dueAt && last.dueAt - clock.now() <= READ_AGAIN_AFTER_MS) return last.waited;
    const reader = clusters.get(cluster)?.reader();
    if (!reader) return Promise.resolve();

    const answered = QUESTIONS[fact](reader, this.#parts).then(
      (answer) => this.#facts.set(cluster, { ...this.#facts.get(cluster), [fact]: answer, tokenId: reader.tokenId }),
      (error: unknown) => {
        reading.dueAt = clock.now() + RETRY_AFTER_MS;
        // Monitoring reports a cluster that does not answer.
        const level = error instanceof Failed ? 'debug' : 'error';
        log[level]({ cluster, fact, error: String(error) }, 'cards are written without this fact');
      },
    );
    const waited = within(longestWaitMs, answered);
    const reading = { dueAt: clock.now() + READ_AGAIN_AFTER_MS, waited };
    this.#readings.set(key, reading);
    return waited;
  }
}
