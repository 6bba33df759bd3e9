import { FAULT_EXIT_CODES } from '../../../../adapters/simulator/node-program/answer.ts';
import {
  type ProgramAnswer,
  SimulatedNodeProgram,
  splitRequestAndArchive,
} from '../../../../adapters/simulator/node-program/index.ts';
import { keepRunning } from './running-program.ts';
import { OPEN_CONFIG, openNode } from './world.ts';

/**
 * The twin knows only the types of fields. In tests, every request to it goes to the real Perl first, and what that
 * calls bad input is refused with its answer. The Perl does nothing: it checks the fields before it reads its config,
 * which allows only rehearsals on a node without guests.
 */

/** These verbs check more in their bodies: key lines, and fields that exclude or need each other. */
const REHEARSED = ['ct.keys.set', 'jump.keys.set', 'ct.features', 'ha.set', 'ha.rule', 'proxy.site', 'file.stat'];

const node = openNode();
node.allow({ ...OPEN_CONFIG, vmids: ['100-999999999'], verbs: REHEARSED });
const askPerl = keepRunning(node);

/** Monitoring asks the same again and again. */
const accepted = new Set<string>();

function refusalOf(input: Buffer): ProgramAnswer | undefined {
  const text = splitRequestAndArchive(input).text.toString();
  const withoutId = text.replace(/"id":"[\w.:-]{1,64}"/, '');
  if (accepted.has(withoutId)) return undefined;
  const isRehearsed = REHEARSED.some((verb) => text.includes(`"verb":"${verb}"`));
  const answer = askPerl(isRehearsed ? text.replace('"mode":"run"', '"mode":"dry-run"') : text);
  if (answer.code === FAULT_EXIT_CODES['bad-input']) return answer;
  if (answer.code === FAULT_EXIT_CODES.internal) throw new Error(`the Perl failed: ${answer.stdout}`);
  accepted.add(withoutId);
  return undefined;
}

export const answerOfTwinAlone = SimulatedNodeProgram.prototype.answer;

SimulatedNodeProgram.prototype.answer = async function (this: SimulatedNodeProgram, input) {
  return refusalOf(input) ?? answerOfTwinAlone.call(this, input);
};
