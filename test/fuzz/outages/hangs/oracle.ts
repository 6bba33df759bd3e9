import { DAY, HOUR, MINUTE } from '../../../../src/core/basics/time-units.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import type { Message } from '../channel.ts';
import type { OracleReport } from '../oracle.ts';
import { timeOfDay } from '../story-world.ts';
import { agesOn, lastingPhrasesOn, linesOf } from './ages.ts';
import type { Fact, GroundTruth } from './ground-truth.ts';
import type { HangingWorld } from './world.ts';

/** Compares the printed cards with the simulated servers. It knows nothing of the bot's outcomes, alerts or claims. */

const everything = () => true;

/** What the tick of each command vouches for. */
export const COMMANDS = {
  'alert list': everything,
  'cluster status': everything,
  'ha list': ({ isUnderHa = false }) => isUnderHa,
  'backup list': ({ question }) => question === 'backup',
  'replication list': ({ question }) => question === 'replica',
} satisfies Record<string, (fact: Fact) => boolean>;

export type Command = keyof typeof COMMANDS;

/** A bot that arrives or returns has this long to tell what it finds. Only watching shows whether a backup moves. */
const firstLookAt = ({ question }: Fact) => (question === 'backup' ? 70 : 30) * MINUTE;
/** An open card may be this far behind the clock. */
const STANDING_LAG = HOUR;
const ROUNDING = 2 * MINUTE;
const ALARM_WORD = /\b(DOWN|FAILED|HANGS|LATE|OLD|RUNNING)\b/;

const isFirstCard = ({ key }: Message) => key.startsWith('baseline/');
const isReport = ({ key }: Message) => key.startsWith('digest/');
const isAboutAlert = ({ key }: Message) => key.startsWith('incident/');
const isAlarming = ({ card }: Message) => card.tone === 'warning' || card.tone === 'bad';
/** The first card also says what is good, excused or unknown, which tells nobody of a problem. */
const NO_ALARM =
  /waiting for .* until|: unknown \(|\d guests? (run|ha)|(is|are) (current|on schedule)|not compared|^Try:/;

function alarmOn({ card }: Message): string {
  const lines = linesOf({ ...card, details: [] }).map(cardTextAsString);
  return lines.filter((line) => !NO_ALARM.test(line)).join('\n');
}

const nameOf = ({ question, subject }: Fact) => `${question} ${subject}`;

export class Oracle implements OracleReport {
  readonly violations: string[] = [];
  readonly confirmed = new Set<string>();
  readonly #world: HangingWorld;
  readonly #truth: GroundTruth;
  readonly #complaints = new Set<string>();
  readonly #read = new WeakSet<Card | Message>();
  /** When each message first had a phrase such as `for 5 min`. */
  readonly #phrasesSince = new Map<string, number>();
  #botSince = 0;
  #firstStart = 0;

  constructor(world: HangingWorld, truth: GroundTruth) {
    this.#world = world;
    this.#truth = truth;
  }

  botHasStarted(): void {
    this.#botSince = this.#world.now();
    this.#firstStart ||= this.#botSince;
  }

  get badFacts(): Fact[] {
    return this.#truth.facts.filter(({ badAt }) => badAt <= this.#world.now());
  }

  /** The times by which the bot must tell what it has not told yet, unless there is a success before. */
  get deadlines(): number[] {
    return this.badFacts.filter((fact) => !this.#isTold(fact)).map((fact) => this.#deadlineOf(fact));
  }

  readChannel(): void {
    const { channel, scenario, now } = this.#world;
    for (const message of channel.messages) {
      const { card, key } = message;
      // A reminder speaks of the time at which it was posted, even when it is drawn again.
      const version = key.includes('/reminder/') ? message : card;
      const isNew = !this.#read.has(version);
      this.#read.add(version);
      if (isNew && isFirstCard(message)) this.#checkTick('first card', card, everything);
      if (isNew && isReport(message)) this.#checkTick('daily report', card, everything);
      if (message.isAlert && isAlarming(message)) this.#checkAges('open alert', card, STANDING_LAG);
      else if (isNew && !key.startsWith('answer/')) this.#checkAges('new message', card, 0);
      if (isNew && message.isAlert && card.tone === 'good')
        this.#holds('tick has no alarm', !ALARM_WORD.test(card.title), `${key} is green, and says "${card.title}"`);
      if (scenario.calm && (isAboutAlert(message) || isAlarming(message)) && !key.startsWith('answer/'))
        this.#holds('no alarm', false, `${key} says "${card.title}"`);
    }
    for (const fact of this.badFacts) {
      const isTold = this.#isTold(fact);
      if (isTold || now() >= this.#deadlineOf(fact))
        this.#holds(`${fact.question} is told`, isTold, `no open alert tells of ${nameOf(fact)}`);
    }
  }

  readAnswer(command: Command, card: Card): void {
    this.#checkTick(command, card, COMMANDS[command]);
    this.#checkAges('answer', card, 0);
  }

  /** A bot that never showed a tick, or never ended an alert, would pass every other check. */
  checkAllIsWell(answers: ReadonlyMap<Command, Card>): void {
    const { channel, scenario, simulator } = this.#world;
    if (this.badFacts.length > 0) throw new Error(`the story has not mended ${this.badFacts.map(nameOf).join(', ')}`);
    const isNodeOff = simulator.world.nodes.values().some(({ powered }) => !powered);
    for (const [command, { tone, title }] of answers) {
      // HA cannot survive the loss of a second node, even if the first is off on purpose.
      const wanted = command === 'ha list' && isNodeOff ? 'warning' : 'good';
      this.#holds('well is green', tone === wanted, `${command} says "${title}" (${tone})`);
    }
    if (scenario.calm && !channel.messages.some(isAboutAlert)) this.confirmed.add(`no alarm: ${scenario.calm}`);
  }

  #deadlineOf(fact: Fact): number {
    // The task of a prune job does not name it, so a bot that comes during a run takes that for the first, and waits a day.
    const isSuccessUnseen = fact.subject === 'prune' && fact.lastSuccess < this.#firstStart;
    return Math.max(fact.dueAt + (isSuccessUnseen ? DAY : 0), this.#botSince + firstLookAt(fact));
  }

  /** A report comes too late to count, and an answer only reaches who asks. */
  #isTold(fact: Fact): boolean {
    return this.#world.channel.messages
      .filter((message) => (isAboutAlert(message) || isFirstCard(message)) && isAlarming(message))
      .map(alarmOn)
      .some((words) => fact.marks.every((mark) => mark.test(words)) || this.#isCountedIn(words, fact));
  }

  /** `731 ledger and 5 more` tells of a guest if the count leaves nobody out. */
  #isCountedIn(words: string, { question, marks: [, topic] }: Fact): boolean {
    const alike = this.badFacts.filter((fact) => fact.question === question);
    return words.split('\n').some((line) => {
      const more = Number(/ and (\d+) more/.exec(line)?.[1]);
      return topic?.test(line) && more >= alike.filter(({ marks: [name] }) => !name!.test(line)).length;
    });
  }

  #checkTick(what: string, card: Card, vouchesFor: (fact: Fact) => boolean): void {
    const bad = this.badFacts.filter(vouchesFor);
    if (bad.length > 0)
      this.#holds(
        `${what} is not green`,
        card.tone !== 'good',
        `"${card.title}", despite ${bad.map(nameOf).join(', ')}`,
      );
  }

  #checkAges(where: string, card: Card, lag: number): void {
    const now = this.#world.now();
    for (const { says, successAt, facts } of agesOn(card, now, this.#truth.facts)) {
      // Until then the bot need not know that the backup whose age it gives has vanished.
      if (facts.some(({ question, dueAt }) => question === 'backup' && now < dueAt)) continue;
      const isTrue = facts.some((fact) => successAt <= this.#knowableSuccess(fact) + lag + ROUNDING);
      this.#holds(`age on ${where}`, isTrue, `"${says}" makes ${facts.map(nameOf).join(' or ')} too recent`);
    }
    if (this.badFacts.length === 0) return;
    for (const phrase of lastingPhrasesOn(card)) {
      const key = `${phrase} ${card.title}`;
      const since = this.#phrasesSince.get(key) ?? now;
      this.#phrasesSince.set(key, since);
      if (now - since > STANDING_LAG)
        this.#holds('no frozen duration', false, `"${card.title}" has said "${phrase}" for over an hour`);
    }
  }

  /** No server says when a guest died, so a bot that came later cannot know. */
  #knowableSuccess({ question, lastSuccess }: Fact): number {
    return question === 'guest' ? Math.max(lastSuccess, this.#firstStart) : lastSuccess;
  }

  #holds(rule: string, isTrue: boolean, otherwise: string): void {
    const complaint = `${rule}: ${otherwise}`;
    if (isTrue) this.confirmed.add(rule);
    if (isTrue || this.#complaints.has(complaint)) return;
    this.#complaints.add(complaint);
    this.violations.push(`${timeOfDay(this.#world.now())} ${complaint}`);
    this.#world.tell(`VIOLATION ${complaint}`);
  }
}
