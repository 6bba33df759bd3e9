import { onTestFinished } from 'vitest';
import { BUNDLED_MAIN } from '../bundled-main.ts';
import { runInTerminal } from './run-in-terminal.ts';

/** Somebody types `bascule` with these arguments. It ends with the test. */
export function openTerminal(args: readonly string[], cwd: string, env: Readonly<Record<string, string>> = {}) {
  const person = runInTerminal([process.execPath, BUNDLED_MAIN, ...args], cwd, env);
  onTestFinished(() => void person.kill());
  return person;
}
