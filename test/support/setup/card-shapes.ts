import { appendFileSync } from 'node:fs';
import { afterAll, beforeEach, expect } from 'vitest';
import { takeMisshapen } from '../fakes/watch-cards.ts';
import { SHAPE_EXCEPTIONS } from '../oracles/card-shape-exceptions.ts';

/** With the name of a file in this variable, the findings are appended to it as JSON, and no test fails for them. */
const FINDINGS_FILE = process.env['BASCULE_CARD_FINDINGS'];

function check(): void {
  const found = takeMisshapen().filter(({ kind, rule }) => !SHAPE_EXCEPTIONS[kind]?.includes(rule));
  const file = expect.getState().testPath;
  if (!FINDINGS_FILE) expect(found, 'Move something to Details. Do not join sentences.').toEqual([]);
  else for (const one of found) appendFileSync(FINDINGS_FILE, `${JSON.stringify({ ...one, file })}\n`);
}

beforeEach(({ onTestFinished }) => onTestFinished(check));
afterAll(check);
