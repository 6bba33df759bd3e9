import { explainIdMapError } from './id-map.ts';

/** Migrations put the node's time in front of each line, and backups a level (PVE 8.4 and 9.2). */
const PREFIX = /^(?:\d{4}-\d\d-\d\d \d\d:\d\d:\d\d )?(?:INFO: )?/;
const WARNING = 'WARN: ';
const ERROR = 'ERROR: ';
/** A warning of several lines has its prefix once, and encloses the rest in two rules (pve-container 6.1, source). */
const RULE = /^-{8,}$/;

/** A program prints such words when it gives up. Each word stands by itself, and not in the name of a guest or a file. */
const FAILURE_WORDS =
  /(?<![\w/.-])(?:error|failed|cannot|can't|could not|unable to|no space|out of space|denied|not permitted|refused|does not exist|no such|exceeded|timed out)(?![\w/-])/i;
/** These lines have such a word but report no failure, or only repeat that there was one. */
const NO_CAUSE = /^(?:TASK |# |Failed at |starting new backup job)|\bwarning:|\(pending change\?\)$/i;
const SUMMARY = /- check log$|^migration finished with problems/;
/** The last error of a migration repeats the first, but is the only one where it never began. */
const ABORTED = /^migration aborted \(duration [\d:]+\): /;

const MAX_SUSPECT_LINES = 2;
const MAX_WARNINGS = 20;
const LAST_LINES = 3;

/** This picks the warnings and the cause of a failure out of a task's log. Both can stand far above its end. */
export class TaskFindings {
  readonly #warnings: string[] = [];
  readonly #suspectLines: string[] = [];
  #firstError: string | undefined;
  #idMapFault: string | undefined;
  #lastLines: string[] = [];
  #position: 'outside' | 'after-warning' | 'between-rules' = 'outside';

  readLine(line: string): void {
    const text = line.replace(PREFIX, '').trim();
    if (text === '' || this.#collectWarning(text) || NO_CAUSE.test(text)) return;
    this.#lastLines = [...this.#lastLines, text].slice(-LAST_LINES);
    // What follows the first error is the clean-up, and what fails in that.
    if (this.#firstError !== undefined) return;
    this.#idMapFault ??= explainIdMapError(text);
    if (text.startsWith(ERROR)) this.#firstError = text.slice(ERROR.length).replace(ABORTED, '');
    else if (FAILURE_WORDS.test(text) && this.#suspectLines.length < MAX_SUSPECT_LINES) this.#suspectLines.push(text);
  }

  /** The result says whether the line is part of a warning. */
  #collectWarning(text: string): boolean {
    if (text.startsWith(WARNING)) {
      this.#position = 'after-warning';
      this.#addWarning(text.slice(WARNING.length));
      return true;
    }
    if (this.#position !== 'outside' && RULE.test(text)) {
      this.#position = this.#position === 'after-warning' ? 'between-rules' : 'outside';
      return true;
    }
    if (this.#position === 'between-rules') {
      this.#addWarning(text);
      return true;
    }
    this.#position = 'outside';
    return false;
  }

  #addWarning(text: string): void {
    if (this.#warnings.length < MAX_WARNINGS && !this.#warnings.includes(text)) this.#warnings.push(text);
  }

  get warnings(): readonly string[] {
    return this.#warnings;
  }

  /** Without such a line, the cause is only the end of the log. */
  get hasErrorLine(): boolean {
    return this.#idMapFault !== undefined || this.#firstError !== undefined || this.#suspectLines.length > 0;
  }

  /**
   * The cause is what the log adds to the exit status. Its last lines stand in only where nothing in it reads like an
   * error.
   */
  cause(exit: string): readonly string[] {
    if (this.#idMapFault !== undefined) return [this.#idMapFault];
    const errors = [...this.#suspectLines];
    if (this.#firstError !== undefined && !SUMMARY.test(this.#firstError)) errors.push(this.#firstError);
    const lines = errors.length > 0 ? errors : this.#lastLines;
    return [...new Set(lines)].filter((line) => !exit.includes(line));
  }
}
