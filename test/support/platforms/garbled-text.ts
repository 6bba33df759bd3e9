import { NO_TITLE } from '../../../src/core/failure.ts';

/**
 * No text that reaches a person may hold `[object Object]`, `undefined`, `NaN`, a placeholder, or the stand-in title
 * of a refusal that nobody has named. The stand-ins for Slack, Discord and pagers report here all that they are sent, and
 * test/support/setup/no-garbled-text.ts fails the test in which it happened.
 */

/** Letters beside it would make it a word of its own kind, or a part of base64. */
const GARBLED = /\[object \w+\]|(?<![\w+/-])(?:undefined|NaN)(?![\w+/])/;

/** Elsewhere, `{root}` and `{run}` are somebody's own words, as in a path or a comment. */
const PLACEHOLDER = /\{root\}[a-z0-9]|\{made\}|(?:show |id:)\{run\}/;

let found: string[] = [];

export function noteText(text: string): void {
  const at = Math.max(text.replaceAll('\\n', '  ').search(GARBLED), text.search(PLACEHOLDER), text.indexOf(NO_TITLE));
  if (at >= 0) found.push(text.slice(Math.max(0, at - 120), at + 80));
}

/** Of a body with files only the first part is a message. */
export function noteBody(type: string, body: Buffer): void {
  if (type.startsWith('application/json')) noteText(body.toString());
  else if (type.startsWith('application/x-www-form'))
    noteText([...new URLSearchParams(body.toString()).values()].join(' '));
  else if (type.startsWith('multipart/'))
    noteText(/name="payload_json".*?\r\n\r\n([^\r]*)/s.exec(body.toString())?.[1] ?? '');
}

/** What was found since the last call. A test that types such words itself calls this at its end. */
export function takeGarbled(): string[] {
  const all = found;
  found = [];
  return all;
}
