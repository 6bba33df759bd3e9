import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';

/** The answers so far stay in a file beside the config until all is done, so that somebody who stopped can go on. */
export interface SavedAnswers {
  get(name: string): string | undefined;
  keep(name: string, answer: string): void;
  forget(): void;
}

export function openSavedAnswers(config: string): SavedAnswers {
  const file = `${config.replace(/\.ya?ml$/i, '')}.init.json`;
  const answers = new Map(Object.entries(readAnswersFile(file)));
  return {
    get: (name) => answers.get(name),
    keep(name, answer) {
      answers.set(name, answer);
      writeFileSync(file, `${JSON.stringify(Object.fromEntries(answers), null, 2)}\n`, { mode: 0o600 });
    },
    forget() {
      answers.clear();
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
