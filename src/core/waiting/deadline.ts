import { Failed, failure } from '../failure.ts';

/** Whom a question goes to. */
export interface Respondent {
  readonly cluster: string;
  /** It is missing for a question that any node of the cluster answers. */
  readonly node?: string;
  readonly isOverSsh?: boolean;
  /** The question is about storage, which can hang while its node answers. Without `id` it is about several. */
  readonly storage?: { readonly id?: string };
  /** Asks the node something that it answers at once. That tells a node that hangs from work that takes long. */
  readonly ping?: () => Promise<unknown>;
  /** The node has lately left questions unanswered, mostly those of monitoring. */
  readonly isKnownToHang?: boolean;
  /** Whether the bot itself has not sent the question yet, since it has too many. That time does not count. */
  readonly isKeptBack?: () => boolean;
}

/** A node or a storage that keeps a command waiting. */
export interface Awaited {
  /** It is for people: `ovh2`, `storage nas`, `ovh2 over SSH`. */
  readonly name: string;
  readonly cluster: string;
  /** The node that the name gives away. */
  readonly node?: string | undefined;
}

export type OnLongWait = (awaited: readonly Awaited[]) => void;

/** How much a command wants an answer. `bystanders.ts` says what each means. */
export type Need = 'needed' | 'optional' | 'bystander' | 'ahead';

/** Time is counted in ticks, which are late when the bot itself is busy. So its own load is not held against a node. */
const TICK_MS = 100;
/** A little under two seconds leaves a command the time to bring its card within three. */
export const BYSTANDER_PATIENCE_MS = 1_800;
/** What is left for a node that has not answered yet, once the command has lost its two seconds to another. */
const LEAST_PATIENCE_MS = 500;
/** The same over SSH, where the login comes first and the node program alone needs half a second. */
const LEAST_SSH_PATIENCE_MS = 1_500;
/** A node that is known to hang gets only this long, in case it has just come back. */
const COMEBACK_MS = 200;
const PING_AFTER_MS = 300;
/** On a site where even the first answer is slow, a bystander gets this many times as long. */
const SLOW_SITE_FACTOR = 3;
/** A question that has been open for this long is worth a note. */
const LONG_WAIT_MS = 900;

interface Party extends Awaited {
  answeredAt?: number;
  /** A ping shows that a node lives, and not that it gets on with its work. */
  pingedBackAt?: number;
  ping?: Promise<boolean> | undefined;
  isGivenUp?: boolean;
}

interface Question {
  readonly to: Respondent;
  readonly need: Need;
  readonly host: Party;
  readonly storage: Party | undefined;
  askedAt: number;
  /** It is only the ping to a node that is known to hang. */
  readonly isComeback: boolean;
  readonly giveUp: (error: Failed) => void;
}

/**
 * The one deadline of a command. It sees every question that the command's readers ask, and gives up on a bystander that
 * has answered nothing for two seconds. That bystander is not asked again. What the command needs is waited for.
 */
export class Deadline {
  readonly #parties = new Map<string, Party>();
  readonly #open = new Set<Question>();
  readonly #involved = new Set<string>();
  readonly #missed = new Set<Party>();
  readonly #timer = setInterval(() => this.#tick(), TICK_MS).unref();
  readonly #minimumMs: number;
  #onLongWait: OnLongWait | undefined;
  #now = 0;
  #lostMs = 0;
  #firstAnswerMs: number | undefined;
  /** What `askOnce` remembers. It is gone once the command has ended. */
  answers: Map<string, Promise<unknown>> | undefined = new Map();

  /**
   * `onLongWait` is called at each tick at which somebody has kept the command waiting for long. No bystander is given
   * up before `minimumMs`.
   */
  constructor(onLongWait?: OnLongWait, minimumMs = 0) {
    this.#minimumMs = minimumMs;
    this.#onLongWait = onLongWait;
  }

  /** The bystanders that the command went on without. */
  get missed(): readonly Awaited[] {
    const all = [...this.#missed];
    // That a node does not answer says enough about its SSH and its storages.
    const isImplied = ({ cluster, name, node }: Party) =>
      name !== node && all.some((other) => other.cluster === cluster && other.name === node);
    return all.filter((party) => !isImplied(party));
  }

  /** These nodes or storages are what the command is about, so they are no bystanders. */
  involve(names: readonly string[]): void {
    for (const name of names) this.#involved.add(name.toLowerCase());
  }

  /** The command has waited this long for something else that hangs, such as an address of the cluster. */
  noteLoss(ms: number): void {
    this.#lostMs = Math.max(this.#lostMs, ms);
  }

  /** A reader has not asked this one, since it is known to hang. */
  noteMissed(awaited: Awaited): void {
    this.#missed.add(this.#party(awaited));
  }

  /** The command tells people itself why it takes long. */
  keepQuiet(): void {
    this.#onLongWait = undefined;
  }

  end(): void {
    this.answers = undefined;
    clearInterval(this.#timer);
  }

  /** Returns the answer, or throws Failed as for a node that cannot be reached. */
  async wait<T>(to: Respondent, need: Need, ask: () => Promise<T>): Promise<T> {
    if (!this.answers || need === 'ahead') return ask();
    const host = this.#hostOf(to);
    const storage = this.#storageOf(to);
    const question = { to, need, host, storage, isComeback: false };
    if (this.#mayLeaveHost(question)) {
      if (to.isKnownToHang && !host.isGivenUp && lastSignOf(host) === undefined)
        await this.#watch({ ...question, isComeback: true }, () => this.#ping(question));
      if (host.isGivenUp) throw this.#miss(host);
    }
    if (storage?.isGivenUp && this.#mayLeaveStorage(question)) throw this.#miss(storage);
    return this.#watch(question, () => this.#noteAnswer(question, ask));
  }

  async #watch<T>(asked: Omit<Question, 'askedAt' | 'giveUp'>, ask: () => Promise<T>): Promise<T> {
    const givenUp = Promise.withResolvers<never>();
    const question = { ...asked, askedAt: this.#now, giveUp: givenUp.reject };
    this.#open.add(question);
    try {
      return await Promise.race([ask(), givenUp.promise]);
    } finally {
      this.#open.delete(question);
    }
  }

  async #noteAnswer<T>({ host, storage }: Pick<Question, 'host' | 'storage'>, ask: () => Promise<T>): Promise<T> {
    const askedAt = this.#now;
    const answer = ask();
    if (await isAnswered(answer)) {
      host.answeredAt = this.#now;
      if (storage) storage.answeredAt = this.#now;
      this.#firstAnswerMs ??= this.#now - askedAt - this.#lostMs;
    }
    return answer;
  }

  /** Resolves whether the node has answered. One that has not is not pinged again. */
  #ping({ host, to }: Pick<Question, 'host' | 'to'>): Promise<boolean> {
    if (!to.ping) return Promise.resolve(false);
    host.ping ??= isAnswered(to.ping()).then((hasAnswered) => {
      if (!hasAnswered) return false;
      host.pingedBackAt = this.#now;
      host.ping = undefined;
      return true;
    });
    return host.ping;
  }

  #tick(): void {
    this.#now += TICK_MS;
    for (const question of this.#open) {
      if (question.to.isKeptBack?.()) question.askedAt += TICK_MS;
      const culprit = this.#findCulprit(question);
      if (!culprit) continue;
      if (!question.isComeback) this.noteLoss(this.#now - question.askedAt);
      culprit.isGivenUp = true;
      this.#open.delete(question);
      question.giveUp(this.#miss(culprit));
    }
    this.#tellOfLongWait();
  }

  /** Returns who has kept this question waiting for too long, if the command can go on without them. */
  #findCulprit(question: Question): Party | undefined {
    const { askedAt, host, storage, to } = question;
    const mayLeaveHost = this.#mayLeaveHost(question);
    const mayLeaveStorage = this.#mayLeaveStorage(question);
    if (mayLeaveHost && host.isGivenUp) return host;
    const silenceSince = (at = askedAt) => this.#now - Math.max(askedAt, at);
    const hostSilence = silenceSince(lastSignOf(host));
    if (question.isComeback) return hostSilence > this.#scaled(COMEBACK_MS) ? host : undefined;
    const mayTakeLong = storage !== undefined || to.isOverSsh === true;
    // A ping also tells whom to name, so it is sent for a storage that is needed too.
    if (hostSilence >= PING_AFTER_MS && (storage || (mayTakeLong && mayLeaveHost))) void this.#ping(question);
    if (mayLeaveHost) {
      const silence = mayTakeLong ? hostSilence : silenceSince(host.answeredAt);
      if (silence >= this.#patienceWith(question)) return host;
    }
    if (!storage || !mayLeaveStorage) return undefined;
    if (storage.isGivenUp) return storage;
    if (silenceSince(storage.answeredAt) < this.#scaled(BYSTANDER_PATIENCE_MS)) return undefined;
    return this.#suspectOf(question);
  }

  /** A storage is blamed only if its node has answered meanwhile. */
  #suspectOf({ askedAt, host, storage }: Question): Party {
    return storage && (lastSignOf(host) ?? -1) > askedAt ? storage : host;
  }

  #patienceWith({ to }: Question): number {
    const { cluster, node } = to;
    const isAlive = [true, false].some(
      (isOverSsh) => lastSignOf(this.#hostOf({ cluster, node, isOverSsh })) !== undefined,
    );
    const mayBeStarting = to.isOverSsh && !this.#hostOf({ cluster, node }).isGivenUp;
    const leastMs = mayBeStarting ? LEAST_SSH_PATIENCE_MS : LEAST_PATIENCE_MS;
    return this.#scaled(isAlive ? BYSTANDER_PATIENCE_MS : Math.max(BYSTANDER_PATIENCE_MS - this.#lostMs, leastMs));
  }

  #scaled(ms: number): number {
    return Math.max(ms, this.#minimumMs, SLOW_SITE_FACTOR * (this.#firstAnswerMs ?? 0));
  }

  #mayLeaveHost({ need, to }: Pick<Question, 'need' | 'to'>): boolean {
    return need !== 'needed' && to.node !== undefined && !this.#involved.has(to.node.toLowerCase());
  }

  #mayLeaveStorage(question: Pick<Question, 'need' | 'to'>): boolean {
    const { need, to } = question;
    if (to.storage?.id !== undefined) return need === 'bystander' && !this.#involved.has(to.storage.id.toLowerCase());
    return need === 'bystander' || this.#mayLeaveHost(question);
  }

  #tellOfLongWait(): void {
    if (!this.#onLongWait) return;
    // A bystander that is about to be given up is not worth a message.
    const isWorthTelling = (question: Question) => {
      const isAboutToEnd = this.#mayLeaveHost(question) || (question.storage && this.#mayLeaveStorage(question));
      return this.#now - question.askedAt >= (isAboutToEnd ? BYSTANDER_PATIENCE_MS + 2 * TICK_MS : LONG_WAIT_MS);
    };
    const awaited = new Set([...this.#open].filter(isWorthTelling).map((question) => this.#suspectOf(question)));
    if (awaited.size > 0) this.#onLongWait([...awaited]);
  }

  #miss(party: Party): Failed {
    this.#missed.add(party);
    const { name, node } = party;
    return new Failed(
      failure('unavailable', {
        what: `${name} was not read`,
        why: `${name} does not answer`,
        next: `check ${name}, then ask again`,
        needs: node === undefined ? undefined : [node],
        sent: 'unknown',
      }),
    );
  }

  #hostOf({ cluster, node, isOverSsh }: Respondent): Party {
    if (node === undefined) return this.#party({ cluster, name: `cluster ${cluster}` });
    return this.#party({ cluster, node, name: isOverSsh ? `${node} over SSH` : node });
  }

  #storageOf({ cluster, node = '', storage }: Respondent): Party | undefined {
    if (!storage) return undefined;
    if (storage.id === undefined) return this.#party({ cluster, node, name: `a storage of ${node}` });
    // A shared storage that hangs does so on every node, and must not be waited for on each in turn.
    return this.#party({ cluster, name: `storage ${storage.id}` });
  }

  #party(awaited: Awaited): Party {
    const key = `${awaited.cluster}/${awaited.name}`;
    const party = this.#parties.get(key) ?? awaited;
    this.#parties.set(key, party);
    return party;
  }
}

function lastSignOf({ answeredAt, pingedBackAt }: Party): number | undefined {
  if (answeredAt === undefined || pingedBackAt === undefined) return answeredAt ?? pingedBackAt;
  return Math.max(answeredAt, pingedBackAt);
}

/** A refusal is an answer too. */
export const isAnswered = (answer: Promise<unknown>): Promise<boolean> =>
  answer.then(
    () => true,
    (error: unknown) => error instanceof Failed && error.failure.kind !== 'unavailable',
  );
