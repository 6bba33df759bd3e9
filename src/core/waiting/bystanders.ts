import { AsyncLocalStorage } from 'node:async_hooks';
import { Failed } from '../failure.ts';
import { type Awaited, Deadline, isAnswered, type Need, type OnLongWait, type Respondent } from './deadline.ts';

/**
 * A command waits only for what it needs. Handlers mark the reads that they can do without, readers pass each question
 * through `awaitAnswer`, and the command's deadline decides. A read that is given up throws Failed (`unavailable`), just
 * as it would after 30 s, and the card names who did not answer. Outside a command, everything is waited for.
 */

/** The mark travels with the calls that a read makes, so the functions between a handler and a reader need not know it. */
const current = new AsyncLocalStorage<{ readonly deadline: Deadline; readonly need: Need }>();

interface Reading<T> {
  readonly value: T;
  /** The bystanders that were given up. */
  readonly missed: readonly Awaited[];
}

/** Does the reading of one command. `involved` may name the nodes and storages that it is about. */
export function withDeadline<T>(
  work: () => Promise<T>,
  involved: readonly string[] = [],
  onLongWait?: OnLongWait,
): Promise<Reading<T>> {
  return readUnder(new Deadline(onLongWait), involved, work);
}

/** A busy node or storage answers within this time, and one that hangs does not hold up a run for long. */
const SECOND_TRY_MS = 10_000;

interface SecondTry<T> {
  readonly involved?: readonly string[];
  readonly onLongWait?: OnLongWait | undefined;
  /** Whether a missing answer may be to blame for this result or refusal. */
  readonly isDoubtful: (outcome: T | Failed) => boolean;
}

/**
 * Like `withDeadline`, for a plan. Which bystander it needs often shows only when it fails without that one. So after a
 * doubtful outcome for which a bystander was given up, the work is done once more, with more patience.
 */
export async function withSecondTry<T>(
  work: () => Promise<T>,
  { involved = [], onLongWait, isDoubtful }: SecondTry<T>,
): Promise<Reading<T>> {
  const first = new Deadline(onLongWait);
  const isFinal = (outcome: T | Failed) => first.missed.length === 0 || !isDoubtful(outcome);
  try {
    const reading = await readUnder(first, involved, work);
    if (isFinal(reading.value)) return reading;
  } catch (error) {
    if (!(error instanceof Failed) || isFinal(error)) throw error;
  }
  return readUnder(new Deadline(onLongWait, SECOND_TRY_MS), involved, work);
}

async function readUnder<T>(
  deadline: Deadline,
  involved: readonly string[],
  work: () => Promise<T>,
): Promise<Reading<T>> {
  deadline.involve(involved);
  try {
    const value = await current.run({ deadline, need: 'needed' }, work);
    return { value, missed: deadline.missed };
  } finally {
    deadline.end();
  }
}

/**
 * The command can do without this read, so a node that it is not about gets two seconds. A storage is waited for as long
 * as its node answers, since a long list of backups is no fault. `attempt` sets this mark.
 */
export function asOptional<T>(read: () => Promise<T>): Promise<T> {
  return current.getStore()?.need === 'bystander' ? read() : withNeed('optional', read);
}

/** Like `asOptional`, and a storage that the command is not about gets two seconds too. The caller must catch Failed. */
export const asBystander = <T>(read: () => Promise<T>): Promise<T> => withNeed('bystander', read);

/** This read is waited for in full, also within `attempt`: data is at stake, or others share its result. */
export const asNeeded = <T>(read: () => Promise<T>): Promise<T> => withNeed('needed', read);

/** This read has a time limit of its own and another way to its answer, so people are not told whom it waits for. */
export const outsideDeadline = <T>(read: () => Promise<T>): Promise<T> => current.exit(read);

/** Asks nodes that would all say the same, until one answers. Only the last one is waited for in full. */
export async function askAnyOf<N, T>(nodes: readonly N[], ask: (node: N) => Promise<T>): Promise<T> {
  for (const node of nodes.slice(0, -1)) {
    const answer = asOptional(() => ask(node));
    if (await isAnswered(answer)) return answer;
  }
  // Callers give at least one node.
  return ask(nodes.at(-1)!);
}

function withNeed<T>(need: Need, read: () => Promise<T>): Promise<T> {
  const deadline = currentDeadline();
  return deadline ? current.run({ deadline, need }, read) : read();
}

export const currentDeadline = (): Deadline | undefined => current.getStore()?.deadline;

/** From now on these nodes or storages are no bystanders of the command, since it is about them. */
export function involve(names: readonly string[]): void {
  currentDeadline()?.involve(names);
}

/** A node or a storage that somebody has typed is what the command is about, whatever its option is called. */
export const namesInOptions = (values: Readonly<Record<string, unknown>>): readonly string[] =>
  Object.values(values)
    .flat()
    .filter((value) => typeof value === 'string');

/** A reader asks each question through this. */
export function awaitAnswer<T>(respondent: Respondent, ask: () => Promise<T>): Promise<T> {
  const marked = current.getStore();
  return marked ? marked.deadline.wait(respondent, marked.need, ask) : ask();
}

/** All parts of a command share the answer to this question, or its failure. One that is not final is not kept. */
export async function askOnce<T>(question: string, ask: () => Promise<T>, isFinal = (_answer: T) => true): Promise<T> {
  const answers = currentDeadline()?.answers;
  const answer = (answers?.get(question) as Promise<T> | undefined) ?? ask();
  answers?.set(question, answer);
  if (!isFinal(await answer)) answers?.delete(question);
  return answer;
}

/** Begins reads that use `askOnce`. Whoever needs one asks for it again, and only then waits for it or sees it fail. */
export function askAhead(...reads: readonly (() => Promise<unknown>)[]): void {
  const deadline = currentDeadline();
  if (!deadline?.answers) return;
  void Promise.allSettled(reads.map(async (read) => current.run({ deadline, need: 'ahead' }, read)));
}

/** The line of a card about the bystanders that its command went on without. */
export const describeMissed = (names: readonly string[]): string =>
  `Not checked: ${names.join(', ')}, which ${names.length === 1 ? 'does' : 'do'} not answer.`;
