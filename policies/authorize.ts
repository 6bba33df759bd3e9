import { hash } from 'node:crypto';
import type { AuthorizationAnswer, Context, StatefulAuthorizationCall } from '@cedar-policy/cedar-wasm/nodejs';
import { cedar } from './cedar.ts';

/** These take about a megabyte. A full cache is emptied whole. */
const MAX_ANSWERS = 2_000;

const answers = new Map<string, AuthorizationAnswer>();

/**
 * Returns a function that asks Cedar this question in any context. A request is judged again for each click, card and
 * step, with dozens of questions each time, and nearly all of them were asked before. Cedar's answer depends on the call
 * alone, which names its policies and schema by their hashes, so an answer never becomes outdated.
 */
export function authorizer(
  call: Omit<StatefulAuthorizationCall, 'context'>,
): (context: Context) => AuthorizationAnswer {
  const question = JSON.stringify(call);
  return (context) => {
    const key = hash('sha256', question + JSON.stringify(context), 'base64');
    const known = answers.get(key);
    if (known) return known;
    const answer = cedar().statefulIsAuthorized({ ...call, context });
    if (answers.size >= MAX_ANSWERS) answers.clear();
    answers.set(key, answer);
    return answer;
  };
}
