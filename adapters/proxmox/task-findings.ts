import { idMapFault } from '../../src/core/pve/id-map.ts';

/** Migrations put the node's time in front of each line, and backups a level (PVE 8.4 and 9.2). */
const PREFIX = /^(?:\d{4}-\d\d-\d\d \d\d:\d\d:\d\d )?(?:INFO: )?/;
const WARNING = 'WARN: ';
const ERROR = 'ERROR: ';
/** A warning of several lines has its prefix once, and encloses the rest in two rules (pve-container 6.1, source). */
const RULE = /^-{8,}$/;

/** What a program prints when it gives up. Each word stands by itself, and not in the name of a guest or a file. */
const TROUBLE =
  /(?<![\w/.-])(?:error|failed|cannot|can't|could not|unable to|no space|out of space|denied|not permitted|refused|does not exist|no such|exceeded|timed out)(?![\w/-])/i;
/** Lines that have such a word and tell of no failure, or only repeat that there was one. */
const NO_CAUSE = /^(?:TASK |# |Failed at |starting new backup job)|\bwarning:|\(pending change\?\)$/i;
const SUMMARY = /- check log$|^migration finished with problems/;
/** The last error of a migration repeats the first, but is the only one where it never began. */
const ABORTED = /^migration aborted \(duration [\d:]+\): /;

const MOST_TROUBLES = 2;
const MOST_WARNINGS = 20;
const LAST_LINES = 3;

/** Picks the warnings and the cause of a failure out of a task's log. Both can stand far above its end. */
export class TaskFindings {
  readonly #warnings: string[] = [];
  readonly #troubles: string[] = [];
  #error: string | undefined;
  #idMap: string | undefined;
  #last: string[] = [];
  #place: 'outside' | 'after-warning' | 'between-rules' = 'outside';

  hear(line: string): void {
    const text = line.replace(PREFIX, '').trim();
    if (text === '' || this.#hearWarning(text) || NO_CAUSE.test(text)) return;
    this.#last = [...this.#last, text].slice(-LAST_LINES);
    // What follows the first error is the clean-up, and what fails in that.
    if (this.#error !== undefined) return;
    this.#idMap ??= idMapFault(text);
    if (text.startsWith(ERROR)) this.#error = text.slice(ERROR.length).replace(ABORTED, '');
    else if (TROUBLE.test(text) && this.#troubles.length < MOST_TROUBLES) this.#troubles.push(text);
  }

  /** Whether the line is part of a warning. */
  #hearWarning(text: string): boolean {
    if (text.startsWith(WARNING)) {
      this.#place = 'after-warning';
      this.#warn(text.slice(WARNING.length));
      return true;
    }
    if (this.#place !== 'outside' && RULE.test(text)) {
      this.#place = this.#place === 'after-warning' ? 'between-rules' : 'outside';
      return true;
    }
    if (this.#place === 'between-rules') {
      this.#warn(text);
      return true;
    }
    this.#place = 'outside';
    return false;
  }

  #warn(text: string): void {
    if (this.#warnings.length < MOST_WARNINGS && !this.#warnings.includes(text)) this.#warnings.push(text);
  }

  get warnings(): readonly string[] {
    return this.#warnings;
  }

  /** What the log adds to the exit status. Its last lines stand in only where nothing in it reads like an error. */
  cause(exit: string): readonly string[] {
    if (this.#idMap !== undefined) return [this.#idMap];
    const error = this.#error === undefined || SUMMARY.test(this.#error) ? [] : [this.#error];
    const found = [...this.#troubles, ...error];
    return [...new Set(found.length > 0 ? found : this.#last)].filter((line) => !exit.includes(line));
  }
}
