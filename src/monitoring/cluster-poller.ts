import type { ClusterConnection } from '../core/cluster.ts';
import { pacer } from '../core/give-way.ts';
import type { Observation } from '../core/news.ts';
import { linksEvery } from './detectors/corosync-links.ts';
import { alsoLook, listsOfServer, logsOfServer } from './detectors/detector-list.ts';
import { HA } from './detectors/ha/answers.ts';
import type { DetectorMemory } from './detectors/index.ts';
import { haStandsStill } from './detectors/no-answer.ts';
import {
  Calendar,
  hasQuorum,
  type Known,
  learn,
  MANAGER,
  nothingKnown,
  type Question,
  questions,
  STATUS,
} from './endpoints.ts';
import { makeRoomFor } from './heap-room.ts';
import { inTurn } from './in-turn.ts';
import { ClusterMemory } from './memory.ts';
import { MissingNodes } from './missing-nodes.ts';
import { NodeLinks } from './node-links.ts';
import type { PollCounts, PollerParts } from './parts.ts';
import { RestingNodes } from './resting-nodes.ts';
import { SystemLooks } from './system-looks.ts';

/** What was seen may make something else worth a look, and that again. */
const DEPTH = 3;
/** So many of them at a time, and one more for each node. */
const WIDTH = 20;
/** Lists that one backup server is asked for at a time: each makes it read many files. */
const PBS_LISTS = 5;
/** What got no answer is asked again after this. */
const AGAIN = 60_000;

/** One cluster's watch: what is due is asked, and what is answered is seen. */
export class ClusterPoller {
  readonly cluster: string;
  readonly counts: PollCounts = { looks: 0, missed: 0, seenAt: 0, lag: 0, broken: 0, news: 0 };
  /** Looks in a row without an answer. */
  misses = 0;
  readonly systems: SystemLooks;
  readonly #connection: ClusterConnection;
  readonly #parts: PollerParts;
  readonly #calendar = new Calendar();
  readonly #resting = new RestingNodes();
  readonly #pbsCalendar = new Calendar();
  readonly #nodeLooks: NodeLinks | undefined;
  readonly #missing: MissingNodes;
  #ended = false;
  #known: Known = nothingKnown;
  #plan: { readonly known: Known; readonly all: readonly Question[] } | undefined;
  readonly #seen: ClusterMemory;
  #looked = false;
  #turn: Promise<void> = Promise.resolve();

  constructor(cluster: string, connection: ClusterConnection, parts: PollerParts) {
    this.cluster = cluster;
    this.#connection = connection;
    this.#parts = parts;
    this.#seen = new ClusterMemory(cluster, parts, this.counts);
    this.systems = new SystemLooks(cluster, connection, parts, this.#seen);
    this.#missing = new MissingNodes(connection, parts.clock, async (answer) => {
      if (!this.#ended) await this.#seen.see(answer);
    });
    const nodes = parts.nodes?.get(cluster);
    this.#nodeLooks = nodes && new NodeLinks({ cluster, nodes, clock: parts.clock, log: parts.log });
  }

  get memory(): DetectorMemory | undefined {
    return this.#seen.memory;
  }

  /** Seen at once, also while a look is under way; resolves when its news are handed on. */
  async hear(observation: Observation): Promise<void> {
    await this.#seen.recall();
    await this.#seen.see(observation);
    this.#resting.wake();
    this.#calendar.hasten((endpoint) => /^\/cluster\/|\/(replication|tasks)(\?|$)/.test(endpoint));
    await this.#seen.tell();
  }

  /** One after the other, whoever asks. */
  round(): Promise<void> {
    const mine = this.#turn.then(() => this.#round());
    this.#turn = mine.catch(() => undefined);
    return mine;
  }

  async #round(): Promise<void> {
    await this.#seen.recall();
    const { clock } = this.#parts;
    const pace = pacer();
    await this.#seen.tell();
    this.counts.looks += 1;
    if (!(await this.#first())) {
      this.misses += 1;
      this.counts.missed += 1;
    } else {
      this.misses = 0;
      this.counts.seenAt = clock.now();
      await this.#rest();
    }
    await this.#lookAtPbs();
    this.#lookAtNodes();
    await pace();
    await this.#seen.pass();
    await pace();
    this.systems.begin();
    await pace();
    await this.#seen.tell();
    await this.#seen.keepIfDue();
    if (this.#looked) return;
    this.#looked = true;
    await this.#parts.onNews(this.cluster, []);
  }

  /** Members first: who answers, and whether that node has quorum. False when nobody answers. */
  async #first(): Promise<boolean> {
    const answer = await this.#connection.look(STATUS);
    await this.#missing.asked(answer);
    const before = this.#known.nodes;
    const asked = await this.#told(answer);
    const { nodes } = this.#known;
    // What runs on a node that is back is held against where its guests belong by now.
    if (nodes !== before && Object.keys(nodes).some((node) => nodes[node] && before[node] === false))
      this.#calendar.hasten((endpoint) => endpoint === '/cluster/resources');
    return asked.status === 200;
  }

  async #rest(): Promise<void> {
    const due = this.#due();
    const { ha, ended } = this.#known;
    await this.#askAll(due.filter(({ node }) => node === undefined));
    makeRoomFor(this.#seen.memory!.world.guests);
    if (ha !== this.#known.ha && !due.some(({ endpoint }) => endpoint === MANAGER)) await this.#ask(MANAGER);
    // What matters most is out before the nodes are asked, one of which may be slow to answer.
    await this.#seen.tell();
    if (ended !== '' && ended !== this.#known.ended) this.#hastenBackups();
    // What the first answers made known is due as well: where backups are kept, at the first look of all.
    const ofNodes = [...due.filter(({ node }) => node !== undefined), ...this.#due()];
    await this.#askAll(this.#resting.awake(ofNodes, this.#parts.clock.now() / 1000));
    for (let depth = 0; depth < DEPTH; depth += 1) {
      const also = alsoLook(this.#seen.memory!.parts, this.#parts.clock.now() / 1000);
      if (also.length === 0) break;
      await this.#askAll(
        also.slice(0, WIDTH + Object.keys(this.#known.nodes).length).map((endpoint) => ({ endpoint })),
      );
    }
  }

  #due(): Question[] {
    const { watch } = this.#parts.config.clusters[this.cluster]!;
    if (this.#plan?.known !== this.#known) this.#plan = { known: this.#known, all: questions(this.#known, watch) };
    return this.#calendar.take(this.#plan.all, this.#parts.clock.now());
  }

  #hastenBackups(): void {
    this.#calendar.hasten((endpoint) => endpoint.includes('/content?'));
  }

  /** Told in the order they were asked. */
  async #askAll(asked: readonly Pick<Question, 'endpoint'>[]): Promise<void> {
    const answers = inTurn(asked, ({ endpoint }) => this.#connection.look(endpoint));
    // What HA says may send us to other nodes, and the questions still to come would follow to one without quorum.
    if (asked.some(({ endpoint }) => endpoint === HA)) await Promise.all(answers);
    const pace = pacer();
    for (const coming of answers) {
      const answer = await coming;
      await pace();
      this.#resting.see(await this.#told(answer), this.#known);
    }
  }

  async #ask(endpoint: string): Promise<Observation> {
    return this.#told(await this.#connection.look(endpoint));
  }

  /** A node without quorum answers with a frozen past, and so may others: that is said, and the next one is asked. */
  async #told(answer: Observation): Promise<Observation> {
    await this.#seen.see(answer);
    const { endpoint, status } = answer;
    if (status === 0 || status >= 595) this.#calendar.again(endpoint, this.#parts.clock.now() + AGAIN);
    if (this.#isPresent(answer)) {
      this.#known = learn(this.#known, answer);
      return answer;
    }
    const not = [answer.via];
    for (let other = answer; not.length <= Object.keys(this.#known.nodes).length + 1; not.push(other.via)) {
      other = await this.#connection.look(answer.endpoint, { not });
      if (other.status === 0 || not.includes(other.via)) break;
      await this.#seen.see(other);
      if (!this.#isPresent(other)) continue;
      this.#known = learn(this.#known, other);
      return other;
    }
    // Nobody knows better: this side is all there is to see.
    this.#known = learn(this.#known, answer);
    return answer;
  }

  /** Of an answer that was seen. */
  #isPresent(answer: Observation): boolean {
    const old = answer.endpoint === HA && answer.status === 200 && haStandsStill(this.#seen.memory!.parts);
    return hasQuorum(answer) && !old;
  }

  async #lookAtPbs(): Promise<void> {
    const { config, pbs, clock } = this.#parts;
    const mine = Object.entries(config.pbs).filter(([, { cluster }]) => cluster === this.cluster);
    const due = this.#pbsCalendar.take(
      mine.map(([endpoint, { every }]) => ({ endpoint, every })),
      clock.now(),
    );
    const servers = due.flatMap(({ endpoint }) => pbs.get(endpoint) ?? []);
    const see = (answer: Omit<Observation, 'cluster'>) => this.#seen.see({ ...answer, cluster: this.cluster });
    for (const answer of (await Promise.all(servers.map((server) => server.look()))).flat()) await see(answer);
    const logs = servers.flatMap((server) =>
      logsOfServer(this.#seen.memory!.parts, server.name).map((log) => server.read(log)),
    );
    for (const answer of await Promise.all(logs)) await see(answer);
    // Which lists of backups there are is known only from that of the namespaces.
    for (let depth = 0; depth < 2; depth += 1) {
      const lists = servers.flatMap((server) =>
        listsOfServer(this.#seen.memory!.parts, server.name, clock.now() / 1000)
          .slice(0, PBS_LISTS)
          .map((list) => server.read(list)),
      );
      for (const answer of await Promise.all(lists)) await see(answer);
    }
  }

  /** Not waited for: an SSH that hangs must not hold up the watch. */
  #lookAtNodes(): void {
    if (this.misses > 0 || !this.#nodeLooks) return;
    const { nodes } = this.#known;
    const every = linksEvery(this.#seen.memory!.parts, this.#parts.config.clusters[this.cluster]!.watch.links);
    this.#nodeLooks.begin(
      Object.keys(nodes).filter((node) => nodes[node]),
      every,
      async (observation) => {
        if (this.#ended) return;
        await this.#seen.see(observation);
        await this.#seen.tell();
      },
    );
  }

  /** Writes what is remembered; whatever is answered later is not heard. */
  end(): Promise<void> {
    this.#ended = true;
    this.systems.end();
    return this.#seen.keep();
  }
}
