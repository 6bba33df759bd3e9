import { expect, onTestFinished } from 'vitest';
import { gist } from '../../adapters/ssh/agent/recordings.ts';
import { machine } from './machine.ts';
import { record } from './record.ts';

/** Recorded calls, for tests that read their gist. */

export const told = async (name: string, verb: string, args: object, mode = 'run') =>
  gist(await record(name, verb, args, mode));

const TRIES = 3;

/** Asks one question and expects that answer. Emulation on a busy host trips the program's time limits, so it asks again. */
export async function expectAnswer(name: string, question: string, fields: object, wanted: object) {
  for (let tries = 1; ; tries++) {
    const answer = await told(name, 'system.facts', { ask: { [question]: fields } });
    try {
      expect(answer).toMatchObject(wanted);
      return answer;
    } catch (error) {
      if (tries === TRIES) throw error;
    }
  }
}

export const expectFacts = async (name: string, question: string, fields: object, facts: object) =>
  (await expectAnswer(name, question, fields, { state: 'ok', facts })).facts;

/** A line of a script that waits until this condition of the shell holds, and fails after two minutes. */
export const until = (condition: string): string =>
  `for try in $(seq 240); do if ${condition}; then break; fi; [ $try -lt 240 ]; sleep 0.5; done`;

/** Lines of a script that add a section to storage.cfg, and take it out again. */
export const addingStorage = (head: string, ...settings: string[]): string =>
  `echo '\n${[head, ...settings].join('\n\t')}\n' >> /etc/pve/storage.cfg`;
export const removingStorage = (head: string): string => `sed -i '/^${head}$/,/^$/d' /etc/pve/storage.cfg`;

/** Runs this script on the node when the test has ended. */
export const afterwards = (script: string): void => onTestFinished(async () => void (await machine.sh(script)));
