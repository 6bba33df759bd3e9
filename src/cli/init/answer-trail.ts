import { readTerminalAnswer, type TerminalStreams } from './terminal-input.ts';

/** The trail holds what a person has answered in this run, so that each answer can be taken back. */

/** Somebody typed `back`. The step of the answer before begins again, and asks that question anew. */
export class WentBack extends Error {
  readonly step: number;
  constructor(step: number) {
    super('an answer was taken back');
    this.step = step;
  }
}

interface TrailEntry {
  readonly step: number;
  readonly name: string;
  readonly answer: string;
}

export class AnswerTrail {
  #step = 0;
  #given: TrailEntry[] = [];
  /** These came before the answer that was taken back, in its step. They are given again without a question. */
  #toRepeat: TrailEntry[] = [];
  readonly #former = new Map<string, string>();

  beginStep(step: number): void {
    this.#step = step;
  }

  add(name: string, answer: string): void {
    this.#given.push({ step: this.#step, name, answer });
    this.#former.delete(name);
  }

  /** Returns the answer to give again, if this question is the next of those. */
  takeRepeated(name: string): string | undefined {
    if (this.#toRepeat[0]?.name === name) return this.#toRepeat.shift()?.answer;
    return undefined;
  }

  get hasAnswers(): boolean {
    return this.#given.length > 0;
  }

  get isRepeating(): boolean {
    return this.#toRepeat.length > 0;
  }

  stopRepeating(): void {
    this.#toRepeat = [];
  }

  /** An answer that was taken back is offered for Enter. */
  formerAnswer(name: string): string | undefined {
    return this.#former.get(name);
  }

  offer(name: string, answer: string): void {
    this.#former.set(name, answer);
  }

  /** Returns undefined if nothing has been answered yet. */
  takeBack(): WentBack | undefined {
    const last = this.#given.pop();
    if (!last) return undefined;
    this.offer(last.name, last.answer);
    this.#toRepeat = this.#given.filter(({ step }) => step === last.step);
    this.#given = this.#given.filter(({ step }) => step < last.step);
    return new WentBack(last.step);
  }
}

export interface Conversation {
  readonly terminal: TerminalStreams;
  readonly say: (text: string) => void;
  readonly trail: AnswerTrail;
}

export async function readAnswer({ terminal, say, trail }: Conversation, prompt: string, isSecret = false) {
  trail.stopRepeating();
  for (;;) {
    const typed = (await readTerminalAnswer(terminal, prompt, isSecret)).trim();
    if (typed.toLowerCase() !== 'back') return typed;
    const wentBack = trail.takeBack();
    if (wentBack) throw wentBack;
    say('This is the first question of this run. For earlier answers, press Ctrl-C and type the same command again.');
  }
}
