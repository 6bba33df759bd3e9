import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';

/** The answers so far stay in a file beside the config until all is done, so that `init` continues after Ctrl-C. */
export interface SavedAnswers {
  get(name: string): string | undefined;
  keep(name: string, answer: string, question: string): void;
  list(): readonly { readonly name: string; readonly question: string; readonly answer: string }[];
  /** The config before the first of these answers: empty if there was none, undefined if that is not known. */
  readonly configBefore: string | undefined;
  /** Drops the answers, and still remembers the config before them. */
  clear(): void;
  forget(): void;
}

/** The names of questions have no colon, so these keys cannot be taken for one. */
const CONFIG_BEFORE = 'config:before';
const QUESTION = 'question:';

export const savedAnswersFileOf = (config: string): string => `${config.replace(/\.ya?ml$/i, '')}.init.json`;

export function openSavedAnswers(config: string): SavedAnswers {
  const file = savedAnswersFileOf(config);
  const saved = new Map(Object.entries(readAnswersFile(file)));
  if (saved.size === 0) saved.set(CONFIG_BEFORE, existsSync(config) ? readFileSync(config, 'utf8') : '');
  const write = () => writeFileSync(file, `${JSON.stringify(Object.fromEntries(saved), null, 2)}\n`, { mode: 0o600 });
  return {
    configBefore: saved.get(CONFIG_BEFORE),
    get: (name) => saved.get(name),
    keep(name, answer, question) {
      saved.set(name, answer).set(`${QUESTION}${name}`, question);
      write();
    },
    list: () =>
      [...saved]
        .filter(([name]) => !name.includes(':'))
        .map(([name, answer]) => ({ name, question: saved.get(`${QUESTION}${name}`) ?? name, answer })),
    clear() {
      for (const name of saved.keys()) if (name !== CONFIG_BEFORE) saved.delete(name);
      write();
    },
    forget() {
      saved.clear();
      rmSync(file, { force: true });
    },
  };
}

function readAnswersFile(file: string): Record<string, string> {
  if (!existsSync(file)) return {};
  try {
    const parsed: unknown = JSON.parse(readFileSync(file, 'utf8'));
    return typeof parsed === 'object' && parsed !== null ? (parsed as Record<string, string>) : {};
  } catch (error) {
    // The file was cut off in the middle of a write, so the questions are asked again.
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}
